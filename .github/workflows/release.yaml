# Builds, tests and drafts the release of a tag. The secret RELEASE_KEY is the SSH private key that signs its checksums.
name: release
on:
  push:
    tags: ["v*"]
permissions: {}
jobs:
  build:
    runs-on: ubuntu-24.04
    permissions:
      contents: read
    # The image is made of Debian's packages. The tests create namespaces and cgroups.
    container:
      image: debian:12
      options: --privileged
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git openssh-client patch python3-pip wget
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with: { node-version: 24 }
      - uses: actions/setup-go@40f1582b2485089dde7abd97c1529aa768e1baff # v5.6.0
        with: { go-version: "1.26", cache: false }
      - name: Check that the tag is the version
        run: |
          git config --global safe.directory "$GITHUB_WORKSPACE"
          test "$GITHUB_REF_NAME" = "v$(node -p "require('./package.json').version")"
      - run: npm run release
      - run: STRONGROOM_TEST_RELEASE=release npm run test:long -- --maxWorkers=1 test/release
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with: { name: release, path: release }
  test:
    uses: ./.github/workflows/test.yaml
    permissions:
      contents: read
    with:
      suites: '["before-release"]'
  # A job of its own, so that no code of the project or its packages runs beside the key.
  sign:
    needs: [build, test]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with: { name: release }
      - env:
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
          GH_TOKEN: ${{ github.token }}
        run: |
          sha256sum --check SHA256SUMS
          (umask 077 && printenv RELEASE_KEY > "$RUNNER_TEMP/key")
          ssh-keygen -Y sign -n file -f "$RUNNER_TEMP/key" SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --repo "$GITHUB_REPOSITORY" --notes "See CHANGELOG.md." ./*
