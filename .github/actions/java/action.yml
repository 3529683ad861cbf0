name: Java and Maven
description: Puts the releases that clients/java requires on the PATH. Those of Debian and Ubuntu are older.
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v6
      with: { distribution: temurin, java-version: 25 }
    # The Maven of the system only fetches the newer one.
    - shell: bash
      working-directory: ${{ runner.temp }}
      env:
        MAVEN: 3.10.3
      run: |
        command -v mvn || (apt-get update && apt-get install -y --no-install-recommends maven)
        mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy -Dartifact="org.apache.maven:apache-maven:$MAVEN:tar.gz:bin" -DoutputDirectory="$PWD"
        tar -xzf "apache-maven-$MAVEN-bin.tar.gz"
        echo "$PWD/apache-maven-$MAVEN/bin" >> "$GITHUB_PATH"
