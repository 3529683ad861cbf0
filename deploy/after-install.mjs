// The `dependencies` script of npm. It builds after `npm ci` in a clone, and in the clone that npm makes of a git URL.
// The usual `prepare` would do that too, but npm warns of it in each project that installs the packed file.
// Never calls ensure-built.mjs, which runs `npm ci` under a lock that this script would wait for.
import { build, canBuild, isBuilt } from './build.mjs';

if (canBuild() && !isBuilt() && !build()) {
  process.stderr.write('light-task-scheduler could not be built; the reason is above.\n');
  process.exitCode = 1;
}
