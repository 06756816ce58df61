#!/bin/sh
# Downloads the newest official release of the Node.js LTS line that Kvorum ships, checks it against the project's
# checksums, and unpacks it into DIRECTORY/x64 and DIRECTORY/arm64 for `pnpm release --runtimes DIRECTORY`.
set -eu

major=26
dist=${NODEJS_ORG_MIRROR:-https://nodejs.org/dist}
target=${1:?usage: fetch-node.sh DIRECTORY}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
curl -fsSL -o "$work/sums" "$dist/latest-v$major.x/SHASUMS256.txt"
for arch in x64 arm64; do
  if ! line=$(grep -E "^[0-9a-f]{64}  node-v$major\.[0-9.]+-linux-$arch\.tar\.gz$" "$work/sums"); then
    echo "$dist lists no Node.js $major for linux-$arch" >&2
    exit 1
  fi
  file=${line##* }
  curl -fsSL -o "$work/$file" "$dist/$(echo "$file" | cut -d- -f2)/$file"
  (cd "$work" && echo "$line" | sha256sum --check)
  mkdir -p "$target/$arch"
  tar -xzf "$work/$file" -C "$target/$arch" --strip-components=1
done
