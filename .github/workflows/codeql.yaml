name: codeql
on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "43 3 * * 1"
permissions: {}
jobs:
  analyze:
    runs-on: ubuntu-24.04
    permissions:
      actions: read
      contents: read
      security-events: write
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: github/codeql-action/init@v4
        with:
          languages: actions,javascript-typescript
          build-mode: none
          config: "paths-ignore: [test, chaos/test]"
      - uses: github/codeql-action/analyze@v4
