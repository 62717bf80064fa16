name: External suites
description: Checks out the test suites of KafkaJS, Karapace, ksqlDB and its tutorials, Strimzi's dashboards, the Pagila database, and an earlier version of Ottla, and installs their dependencies.
runs:
  using: composite
  steps:
    - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      with:
        repository: tulios/kafkajs
        ref: 55b0b416308b9e597a5a6b97b0a6fd6b846255dc
        path: suites/kafkajs
        persist-credentials: false
    - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      with:
        repository: Aiven-Open/karapace
        ref: 3bbc1f8d30d7b650f49b75128ba9a46fdab61a67
        path: suites/karapace
        persist-credentials: false
    - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      with:
        repository: confluentinc/kafka-tutorials
        ref: 6225e7c1957911520391c7fe0e857138638714fe
        path: suites/kafka-tutorials
        persist-credentials: false
    - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      with:
        repository: confluentinc/ksql
        ref: 354e3d1c2d217dc846460ea757f62278586ec61a
        path: suites/ksql
        sparse-checkout: ksqldb-functional-tests/src/test/resources/query-validation-tests
        persist-credentials: false
    - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      with:
        repository: strimzi/strimzi-kafka-operator
        ref: 8541da1e336bdcda9647aeacfbc2048e57580a52
        path: suites/strimzi
        sparse-checkout: examples/metrics
        persist-credentials: false
    - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      with:
        repository: devrimgunduz/pagila
        ref: fef9675714cfba1756df4719b5e36075a7ddf90e
        path: suites/pagila
        persist-credentials: false
    - name: Move the suites out of the working tree, where the linters would check them
      shell: bash
      run: |
        mv suites "$RUNNER_TEMP/suites"
        {
          echo "KAFKAJS_CHECKOUT=$RUNNER_TEMP/suites/kafkajs"
          echo "KARAPACE_CHECKOUT=$RUNNER_TEMP/suites/karapace"
          echo "KSQL_CHECKOUT=$RUNNER_TEMP/suites/ksql"
          echo "TUTORIALS_CHECKOUT=$RUNNER_TEMP/suites/kafka-tutorials"
          echo "STRIMZI_CHECKOUT=$RUNNER_TEMP/suites/strimzi"
          echo "PAGILA_CHECKOUT=$RUNNER_TEMP/suites/pagila"
          echo "PYTHON=$RUNNER_TEMP/suites/python/bin/python"
        } >> "$GITHUB_ENV"
    - name: Install Jest, pytest and the libraries that the suites import
      shell: bash
      working-directory: ${{ runner.temp }}/suites
      run: |
        npx --yes yarn@1.22.22 --cwd kafkajs install --frozen-lockfile --ignore-scripts --ignore-engines
        # Karapace pins its requirements for Python 3.12.
        python3.12 -m venv python
        python/bin/pip install --quiet --no-deps --requirement karapace/requirements/requirements-dev.txt
