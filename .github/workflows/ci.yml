# Runs .ci/run on GitHub Actions. This workflow itself has not been run yet.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: debian:13
      # The tests create namespaces and cgroups, and need a first process that reaps orphans.
      options: --privileged --init
    steps:
      # Without git, the checkout is an archive that has no history.
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends git ca-certificates bzip2
          git config --system --add safe.directory '*'
      # The container shares the kernel of the runner, whose Ubuntu would forbid the sandboxes.
      - name: Allow user namespaces
        run: |
          setting=/proc/sys/kernel/apparmor_restrict_unprivileged_userns
          if [ -e $setting ]; then echo 0 >$setting; fi
      # For the packages of deps/conda-test.txt.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # For ESLint.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/checkout@v7
        with:
          # Lint compares with earlier commits.
          fetch-depth: 0
          persist-credentials: false
      - run: .ci/run
