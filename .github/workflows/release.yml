# A tag publishes a release, and a manual run is a dry run. CONTRIBUTING.md lists the required variables and secrets.
name: Release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
env:
  REGISTRY: ${{ vars.OCI_REGISTRY }}
jobs:
  preconditions:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - name: The variable OCI_REGISTRY is a lowercase host and namespace
        run: grep -Ex '[a-z0-9.-]+(:[0-9]+)?(/[a-z0-9._-]+)*' <<<"$REGISTRY"
      - name: The tag matches the version in package.json
        if: github.event_name == 'push'
        run: test "$GITHUB_REF_NAME" = "v$(jq --raw-output .version package.json)"
  all-stages:
    needs: preconditions
    uses: ./.github/workflows/all-stages.yml
  release:
    needs: all-stages
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
      id-token: write
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 26
      - uses: docker/setup-qemu-action@c7c53464625b32c7a7e944ae62b3e17d2b600130 # v3.7.0
      - run: npm run release -- --registry "$REGISTRY" --arch amd64 --arch arm64
      - uses: ./.github/actions/audit
        with:
          directory: dist/release/assets
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: release
          path: dist/release/assets
          overwrite: true
      - name: Publish the images, the chart and the packages
        if: github.event_name == 'push'
        run: |
          podman login "${REGISTRY%%/*}" --username "$OCI_USERNAME" --password-stdin <<<"$OCI_PASSWORD"
          helm registry login "${REGISTRY%%/*}" --username "$OCI_USERNAME" --password-stdin <<<"$OCI_PASSWORD"
          npm_registry=$(npm config get registry)
          if [ -n "$NPM_TOKEN" ]; then echo "${npm_registry#https:}:_authToken=$NPM_TOKEN" >> ~/.npmrc; fi
          npm run release -- --registry "$REGISTRY" --arch amd64 --arch arm64 --publish
        env:
          OCI_USERNAME: ${{ secrets.OCI_USERNAME || github.actor }}
          OCI_PASSWORD: ${{ secrets.OCI_PASSWORD || github.token }}
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
          NPM_CONFIG_PROVENANCE: "true"
      - name: Create the release page
        if: github.event_name == 'push'
        run: >
          gh release create "$GITHUB_REF_NAME" dist/release/assets/* --verify-tag
          --notes-file dist/release/notes.md --prerelease=${{ contains(github.ref_name, '-') }}
        env:
          GH_TOKEN: ${{ github.token }}
