version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule: { interval: weekly }
    groups:
      compatible:
        update-types: [minor, patch]
    # ARCHITECTURE.md says why these keep their major versions.
    ignore:
      - { dependency-name: hono, update-types: ['version-update:semver-major'] }
      - { dependency-name: protobufjs, update-types: ['version-update:semver-major'] }
  - package-ecosystem: npm
    directory: /docs/site
    schedule: { interval: monthly }
  - package-ecosystem: gomod
    directory: /clients/go
    schedule: { interval: monthly }
  - package-ecosystem: maven
    directory: /clients/java
    schedule: { interval: monthly }
    # It follows Spring Boot: see pom.xml.
    ignore:
      - { dependency-name: 'com.google.protobuf:*' }
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: monthly }
  - package-ecosystem: docker-compose
    directory: /deploy
    schedule: { interval: monthly }
