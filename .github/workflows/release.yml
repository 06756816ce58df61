name: Release

# The repository variable IMAGE_REGISTRY names the host that gets the images. The workflow logs in with its own token,
# unless the variable REGISTRY_USER and the secret REGISTRY_TOKEN are set. The variable NPM_REGISTRY is the URL that gets
# the npm packages, with the secret NPM_TOKEN or through trusted publishing.
on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  tests:
    uses: ./.github/workflows/release-tests.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    outputs:
      image: ${{ steps.names.outputs.image }}
      etcd: ${{ steps.etcd.outputs.version }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Compare the tag with package.json
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"
      - name: Name the image
        id: names
        run: |
          : "${REGISTRY:?set the repository variable IMAGE_REGISTRY to the host of a container registry}"
          echo "image=${REGISTRY,,}/${GITHUB_REPOSITORY,,}" >>"$GITHUB_OUTPUT"
        env:
          REGISTRY: ${{ vars.IMAGE_REGISTRY }}
      - uses: ./.github/actions/setup
      - run: sudo apt-get update && sudo apt-get install --yes cpio rpm2cpio
      - run: scripts/release/fetch-node.sh "$RUNNER_TEMP/node"
      - run: pnpm release --runtimes "$RUNNER_TEMP/node" --image "$IMAGE" --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
        env:
          IMAGE: ${{ steps.names.outputs.image }}
      - name: Read the etcd release that Kvorum follows
        id: etcd
        run: bin/kvorum --version | sed -n 's/^etcd Version. /version=/p' | grep . >>"$GITHUB_OUTPUT"
      - uses: docker/setup-qemu-action@v4
        with:
          platforms: arm64
      - uses: docker/setup-buildx-action@v4
      - name: Build both images from the archives
        run: |
          mkdir images
          for target in kvorum etcd; do
            docker buildx build --file deploy/Dockerfile --target "$target" --platform linux/amd64,linux/arm64 \
              --build-arg FROM_RELEASE=1 --build-arg BUILD_IMAGE=debian:trixie-slim --provenance=false \
              --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
              --label "org.opencontainers.image.revision=$GITHUB_SHA" \
              --output "type=oci,dest=images/$target.tar" .
          done
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: release
          if-no-files-found: error
      - uses: actions/upload-artifact@v7
        with:
          name: images
          path: images
          if-no-files-found: error

  # The jobs that may write run no code from the repository or its dependencies.
  publish:
    needs: [ci, tests, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
    env:
      IMAGE: ${{ needs.build.outputs.image }}
      ETCD_VERSION: ${{ needs.build.outputs.etcd }}
    steps:
      - uses: actions/download-artifact@v8
      - run: sha256sum --check SHA256SUMS
        working-directory: release
      # The images come first, because the chart refers to one. kubeadm requires the name "etcd", and compares its tag.
      - name: Publish the images
        run: |
          skopeo login --username "$REGISTRY_USER" --password-stdin "${IMAGE%%/*}" <<<"$REGISTRY_TOKEN"
          version=${GITHUB_REF_NAME#v}
          skopeo copy --all oci-archive:images/kvorum.tar "docker://$IMAGE:$version"
          skopeo copy --all oci-archive:images/etcd.tar "docker://$IMAGE/etcd:$ETCD_VERSION-$version"
          printf '\nImages: %s and %s\n' "$IMAGE:$version" "$IMAGE/etcd:$ETCD_VERSION-$version" >>release/NOTES.txt
        env:
          REGISTRY_USER: ${{ vars.REGISTRY_USER || github.actor }}
          REGISTRY_TOKEN: ${{ secrets.REGISTRY_TOKEN || github.token }}
      - name: Create the release, unless an earlier run has
        run: |
          [ "$(gh release view "$GITHUB_REF_NAME" --json isDraft --jq .isDraft)" = false ] ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file NOTES.txt ./kvorum* SHA256SUMS
        working-directory: release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}

  # This job comes last, because npm never accepts a version twice. test/package/publish.long.test.ts runs its script.
  npm:
    needs: [publish]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
          package-manager-cache: false
      - uses: actions/download-artifact@v8
        with:
          name: release
      - name: Publish the npm packages
        shell: bash
        run: |
          fail() { echo "::error::$1"; exit 1; }
          if [ -z "$NPM_REGISTRY" ]; then
            message="Nothing was published to npm: set the repository variable NPM_REGISTRY to the registry's URL, and run this job again."
            [ -z "$NPM_TOKEN" ] || fail "$message"
            echo "::warning::$message"
            exit 0
          fi
          [[ $NPM_REGISTRY =~ ^https?://. ]] || fail "NPM_REGISTRY is not a URL: start it with https://."
          sha256sum --check --quiet SHA256SUMS
          export npm_config_registry=${NPM_REGISTRY%/}/ npm_config_userconfig=$RUNNER_TEMP/npmrc
          [ -z "$NPM_TOKEN" ] || echo "${npm_config_registry#*:}:_authToken=\${NPM_TOKEN}" >"$npm_config_userconfig"

          # Sets `value` to a field of a published version, or to nothing if there is no such version.
          view() {
            value=$(npm view "$1" "$2" 2>"$RUNNER_TEMP/error") && return
            grep -q "code E404" "$RUNNER_TEMP/error" && return
            cat "$RUNNER_TEMP/error"
            fail "Cannot look up $1: check NPM_REGISTRY and NPM_TOKEN, and run this job again."
          }
          version=${GITHUB_REF_NAME#v}
          declare -A files=([@kvorum/client]=./kvorum-client-$version.tgz [kvorum]=./kvorum-$version.tgz)
          missing=()
          for name in @kvorum/client kvorum; do
            sum=$(sha1sum <"${files[$name]}")
            view "$name@$version" dist.shasum
            case $value in
              "") missing+=("$name") ;;
              "${sum%% *}") echo "$name@$version is already published." ;;
              *) fail "$name@$version is already published with other contents: release a new version." ;;
            esac
          done
          for name in "${missing[@]}"; do
            view "$name@latest" version
            if [[ $version == *-* ]]; then
              tag=next
            elif printf '%s\n' "${value%%-*}" "$version" | sort --version-sort --check=quiet; then
              tag=latest
            else
              tag=release-${version%.*}
            fi
            npm publish "${files[$name]}" --tag "$tag" --provenance="$PROVENANCE" --ignore-scripts --loglevel=warn ||
              fail "Cannot publish $name: check the secret NPM_TOKEN or the package's trusted publisher, and run this job again."
          done
        env:
          NPM_REGISTRY: ${{ vars.NPM_REGISTRY }}
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
          # npm accepts provenance only from a public repository.
          PROVENANCE: ${{ !github.event.repository.private }}
