# Each fuzz test in a job of its own, so an hour for each does not take four days.
# Start it by hand before a release: it costs about 100 hours of runner time.
name: fuzz
on:
  workflow_dispatch:
    inputs:
      time:
        description: How long each test runs
        default: 1h
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      tests: ${{ steps.list.outputs.tests }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "tests=$(make -s fuzz-list | jq -Rnc '[inputs]')" >> "$GITHUB_OUTPUT"
  fuzz:
    needs: list
    runs-on: ubuntu-latest
    container: golang:1.26
    strategy:
      fail-fast: false
      matrix:
        test: ${{ fromJSON(needs.list.outputs.tests) }}
    steps:
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$PWD"
      - run: make fuzz
        env:
          FUZZ: ${{ matrix.test }}
          FUZZTIME: ${{ inputs.time }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: failing-input-${{ strategy.job-index }}
          path: "**/testdata/fuzz"
