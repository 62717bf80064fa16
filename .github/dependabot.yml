# Actions are pinned by commit, so they receive fixes only through these pull requests.
version: 2
updates:
  - package-ecosystem: github-actions
    # "/" covers the workflows, but not the composite actions.
    directories: ["/", "/.github/actions/*"]
    schedule:
      interval: weekly
    # Leaves time for a compromised release to be discovered and withdrawn.
    cooldown:
      default-days: 7
    groups:
      actions:
        patterns: ["*"]
    commit-message:
      prefix: ci
