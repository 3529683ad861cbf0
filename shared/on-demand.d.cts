import type * as bufProtobuf from '@bufbuild/protobuf' with { 'resolution-mode': 'import' };
import type * as bufTypes from '@bufbuild/protobuf/wkt' with { 'resolution-mode': 'import' };
import type Database from 'better-sqlite3';
import type * as cronParser from 'cron-parser';
import type * as healthCheck from 'grpc-health-check';
import type protobuf from 'protobufjs';
import type yaml from 'yaml';

export function loadBufProtobuf(): typeof bufProtobuf;
export function loadBufTypes(): typeof bufTypes;
export function loadCronParser(): typeof cronParser;
export function loadHealthCheck(): typeof healthCheck;
export function loadProtobuf(): typeof protobuf;
export function loadSqlite(): typeof Database;
export function loadYaml(): typeof yaml;

/** Whether a bundler has copied this code out of the installed package. */
export const isBundled: boolean;
