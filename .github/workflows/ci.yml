name: ci
on: [push, pull_request]
jobs:
  ci:
    runs-on: ubuntu-latest
    container:
      image: golang:1.26 # Debian, as root: .ci/run installs what it needs
      options: --privileged # the checks make network namespaces and small disks
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run
