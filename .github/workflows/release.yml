# A tag vVERSION makes a release, with only the repository's own token. A manual run builds everything and publishes nothing.
name: Release

on:
  push:
    tags: ['v*']
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # SQLite is native code, so each platform packs its own server.
  server:
    strategy:
      matrix:
        system: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, macos-15-intel]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          check-latest: true
      - uses: mamba-org/setup-micromamba@v3
        if: runner.os == 'Linux'
      - run: deploy/release/compile-sqlite.sh
        if: runner.os == 'Linux'
      - run: npm run pack:server -- "$RUNNER_TEMP/release"
      - name: Start the packed server, without Node.js on the PATH
        run: |
          cd "$RUNNER_TEMP"
          tar -xzf release/lts-server-*.tar.gz
          echo '{"call":"advance","by":"1d"}' | env PATH=/none lts-server-*/bin/lts test-server > replies
          grep -x '{}' replies
          grep -q 'Permission is hereby granted' lts-server-*/LICENSE-NODE
      - uses: actions/upload-artifact@v7
        with:
          name: files-${{ matrix.system }}
          path: ${{ runner.temp }}/release
          if-no-files-found: error

  build:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    env:
      COMPOSE_FILE: deploy/compose.yaml
    outputs:
      version: ${{ steps.names.outputs.version }}
      image: ${{ steps.names.outputs.image }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - name: Read the version, name the image, and make a password
        id: names
        run: |
          version=$(node -p 'require("./package.json").version')
          # The name of an image has no capital letters.
          image="ghcr.io/${GITHUB_REPOSITORY,,}"
          printf 'version=%s\nimage=%s\n' "$version" "$image" >> "$GITHUB_OUTPUT"
          printf 'VERSION=%s\nIMAGE=%s\nPOSTGRES_PASSWORD=%s\n' "$version" "$image" "$(openssl rand -hex 24)" >> "$GITHUB_ENV"
      - name: Compare the tag with the version
        if: github.ref_type == 'tag'
        run: test "$GITHUB_REF_NAME" = "v$VERSION"
      - name: Build the image
        run: docker compose build
      - name: Run one job in the Compose cluster
        timeout-minutes: 10
        run: |
          docker compose up --wait
          docker compose exec -T job-client lts job submit --task-id hello --group demo --type echo --payload world --wait
      - if: failure()
        run: docker compose logs
      - run: npm ci --no-audit --no-fund
      - name: Pack the npm package, the Python library and the chart
        run: |
          mkdir "$RUNNER_TEMP/release"
          npm pack --pack-destination "$RUNNER_TEMP/release"
          cp -r clients/python deploy/chart "$RUNNER_TEMP"
          cd "$RUNNER_TEMP"
          python3 -m pip wheel --quiet --no-deps --wheel-dir release ./python
          sed -i "s|^  repository: light-task-scheduler$|  repository: $IMAGE|" chart/values.yaml
          helm package chart --destination release
      - uses: actions/upload-artifact@v7
        with:
          name: files-build
          path: ${{ runner.temp }}/release
          if-no-files-found: error
      - run: docker save --output "$RUNNER_TEMP/image.tar" "light-task-scheduler:$VERSION"
      - uses: actions/upload-artifact@v7
        with:
          name: image
          path: ${{ runner.temp }}/image.tar
          if-no-files-found: error

  # Each step may be repeated after a failure. The release comes last, so that nobody sees one with missing parts.
  publish:
    if: github.event_name == 'push'
    needs: [server, build]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    env:
      VERSION: ${{ needs.build.outputs.version }}
      IMAGE: ${{ needs.build.outputs.image }}
    steps:
      # The scripts push with the token that this step keeps.
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: ./.github/actions/java
      - uses: actions/download-artifact@v8
        with:
          pattern: files-*
          merge-multiple: true
          path: ${{ runner.temp }}/release
      - uses: actions/download-artifact@v8
        with:
          name: image
          path: ${{ runner.temp }}
      - name: Write the checksums
        run: |
          cd "$RUNNER_TEMP/release"
          sha256sum -- *.tar.gz *.tgz *.whl > SHA256SUMS
      - name: Publish the jars
        run: node deploy/release/publish-maven.mjs
      - name: Publish the Go module
        run: node deploy/release/publish-go.mjs "${GITHUB_SERVER_URL#https://}/$GITHUB_REPOSITORY"
      - name: Push the image and the chart
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          docker login "${IMAGE%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          docker load --input "$RUNNER_TEMP/image.tar"
          docker tag "light-task-scheduler:$VERSION" "$IMAGE:$VERSION"
          docker push "$IMAGE:$VERSION"
          helm registry login "${IMAGE%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          helm push "$RUNNER_TEMP/release/lts-$VERSION.tgz" "oci://$IMAGE/charts"
      - name: Make the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          notes="See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
          gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --verify-tag --draft --title "$VERSION" --notes "$notes"
          gh release upload "$GITHUB_REF_NAME" --clobber "$RUNNER_TEMP"/release/*
          gh release edit "$GITHUB_REF_NAME" --draft=false
