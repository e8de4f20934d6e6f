version: 2
updates:
  - package-ecosystem: npm
    directories: ["/", "/site"]
    schedule: { interval: weekly }
    # A malicious version is usually withdrawn within days. Security updates don't wait.
    cooldown: { default-days: 7 }
    groups:
      tools:
        dependency-type: development
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: monthly }
