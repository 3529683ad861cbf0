/*
 * Packages that are loaded at their first use, by callers that cannot await. This file is CommonJS because bundlers follow
 * a plain `require`, but none made by `createRequire`. deploy/build.mjs copies it to dist/.
 */
exports.loadBufProtobuf = () => require('@bufbuild/protobuf');
exports.loadBufTypes = () => require('@bufbuild/protobuf/wkt');
exports.loadCronParser = () => require('cron-parser');
exports.loadHealthCheck = () => require('grpc-health-check');
exports.loadProtobuf = () => require('protobufjs');
exports.loadSqlite = () => require('better-sqlite3');
exports.loadYaml = () => require('yaml');

exports.isBundled = typeof __filename !== 'string' || !__filename.endsWith('on-demand.cjs');
