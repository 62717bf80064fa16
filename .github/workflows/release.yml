name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  all-stages:
    uses: ./.github/workflows/all-stages.yml
  publish:
    needs: all-stages
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - run: npm run build
      - name: The tag must be the version of the package
        run: test -f "dist/ottla-${GITHUB_REF_NAME#v}.tgz"
      - name: Publish the tarballs with the release
        run: gh release create "$GITHUB_REF_NAME" dist/*.tgz --verify-tag --notes-file CHANGELOG.md
        env:
          GH_TOKEN: ${{ github.token }}
