name: test
on: push
permissions:
  contents: read
  # Lets the job show the vault who it is.
  id-token: write
env:
  STRONGROOM_ENVIRONMENT: github
jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 24 }
      - run: npm install --global "${{ vars.STRONGROOM_PACKAGE }}"
      - run: strongroom run -- npm test
