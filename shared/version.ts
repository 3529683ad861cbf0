// deploy/generate.mjs writes the version into a module, because a bundle has no package.json to read.
export { version } from './grpc/generated/version.ts';
