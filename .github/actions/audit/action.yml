name: Audit
description: Fails if a library in the SBOMs has a known vulnerability. Unlike npm audit, it sees embedded libraries.
inputs:
  directory:
    description: The directory that contains the SBOMs.
    required: true
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
      with:
        environment-name: audit
        create-args: osv-scanner=2.2.2
    - shell: bash -el {0}
      run: tools/release/audit.sh "$DIRECTORY"
      env:
        DIRECTORY: ${{ inputs.directory }}
