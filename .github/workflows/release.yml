name: Release

# The repository variable IMAGE_REGISTRY names the host that gets the images. The workflow logs in with its own token,
# unless the variable REGISTRY_USER and the secret REGISTRY_TOKEN are set.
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
      - run: pnpm release --runtimes "$RUNNER_TEMP/node" --image "$IMAGE"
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

  # The only job that may write runs no code from the repository or its dependencies.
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
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file NOTES.txt ./kvorum* SHA256SUMS
        working-directory: release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
