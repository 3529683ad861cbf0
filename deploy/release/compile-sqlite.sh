#!/bin/sh
# Compiles better-sqlite3 for glibc 2.28, the oldest on which Node.js runs; the binaries of its package need 2.34.
# `npm run pack:server` then packs the result. Needs Linux, Python, and micromamba for the compiler of conda-forge.
set -eu
cd "$(dirname "$0")/../.."
node deploy/ensure-built.mjs

tools=$(mktemp -d)
trap 'rm -rf "$tools"' EXIT
machine=$(uname -m)
micromamba create -qy -p "$tools/env" -c conda-forge gxx make "sysroot_linux-${machine#x86_}=2.28"

# The C++ library of those systems is too old, so it is linked in.
export PATH="$tools/env/bin:$PATH" CC=gcc CXX=g++ LDFLAGS='-static-libstdc++ -static-libgcc'
# With the headers beside Node.js, node-gyp downloads none.
npm_package_config_node_gyp_nodedir=$(node -p 'path.join(process.execPath, "../..")')
export npm_package_config_node_gyp_nodedir
cd node_modules/better-sqlite3
JOBS=max npm run build-release
