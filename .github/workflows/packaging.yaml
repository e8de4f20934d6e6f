# Builds and installs the release when something changes that decides what its files contain or how they are installed.
name: packaging
on:
  pull_request:
    paths: &packaging
      - package.json
      - package-lock.json
      - runtime/**
      - deploy/**
      - scripts/release/**
      - scripts/*.mjs
      - scripts/*.cc
      - scripts/*.patch
      - src/cli/executable-main.ts
      - test/harness/kubernetes/**
      - test/harness/machines.ts
      - test/harness/release.ts
      - test/release/**
  push:
    branches: [main]
    paths: *packaging
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/test.yaml
    with:
      suites: '["release"]'
