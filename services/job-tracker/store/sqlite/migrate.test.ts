import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';

const folder = join(packageRoot, 'services/job-tracker/store/sqlite/migrations');

/** Hashes of released files, which must never change, because a store runs each file only once. */
const frozen: Record<string, string> = {
  '0001_initial.sql': 'ca823836905322a3b1db404aa8224fd2b38581baa2c5d2bf3c8b891b8f673d93',
  '0002_group_limits.sql': '41c807dd4ec1afa9eba29cdbb3e9a1a9175cbf1cb664bea821b4936fd5bd223b',
  '0003_schedules.sql': 'df073944f4994a28fafd22ea2c755441710d67627c37d85b27e1cb3c79ac7bb5',
  '0004_left_runs.sql': '3c827c4980045ff59e915eb671065065b1bb2e36386de4d10c34d95f76d0aac2',
  '0005_clock_set_back.sql': '568c49921949edd58ae4d6df3a51e843e022c6cbe6ba3ab076d4f567b4791258',
  '0006_purged_ranges.sql': '875b132844ebbfd528197c008e7ca4f0e440266b625427c44476d03f58efb49c',
  '0007_known_since.sql': '161c5bc3d08ae15bf2b752875f7411deab89aecdbfe54384b76973a93f7aeed1',
  '0008_blocks.sql': '6c1a581bdbee704c3155f6485f34ffa75acb61fd85f7d83a8b0897e54dcd2e49',
  '0009_chapters.sql': '88e007eedf35495c2559a59f61926c8d0f9226381ce1a79c5d39f90fa5d4fcaa',
  '0010_copied.sql': '472e143c4448d62f0591b5f88a7cf7ed9e6557bb70d333e53204e64a0fe40243',
  '0011_placement.sql': 'e2db3df256c05b79776ad4556bcc60b87fc26ef408dcf07ab0f413ee22265382',
  '0012_audit.sql': '4769fe3d3858ffff9226325f12f88e99aef64d1fc111b295924bc0ba93235457',
  '0013_statistics.sql': 'b465e06a399600e043417bbcb0ec72f60c633a97b0f66cb5dee54cf747bc6f70',
  '0014_schedule_versions.sql': '8d4dcae50c8638887519a2f7a386279ddbeba96f0b7ee58915edbaed50239cc2',
  '0015_users.sql': '8aa972f3ea8ebf011cbc5c9e4efcf5679fb0bbe7574d9c8891f04c7a01447059',
  '0016_ready_types.sql': 'cee0785facfa68b6d7ca29df083d2ce9fdbd03bc1f8d2818bfcbe9e8e7a80e11',
  '0017_worker_kinds.sql': '3cf9df81ded4d55451c9101398e37b675aa40c3a79f6890305ab3cd92f65086f',
  '0018_catalog.sql': '80cb3dfe4a71f233dd271b879547b3b768651ba6d06e554de19b55f6db3d71aa',
  '0019_last_runs.sql': '1f83bd99a52fd28f6764f30dfe71fc85fb83933d75bf946ef724fbd37f0487f5',
  '0020_keys.sql': 'bf861928d076bc0594f5cc43f94ac5cf302d049d1cc2bab361c7bb3397ea4a82',
  '0021_run_state.sql': '50a04029ce959db3ea957a02d810396c4737446094c17790b42a1328617e831e',
  '0022_ended_state.sql': 'c976c6da3031c80be88e08c3e1bc1bf1cb20e57adc029f20ff4dc6842b889ed5',
  '0023_begun_runs.sql': '607a7e5a358baf9537c323c9afc33f34a44b61b8b119a9c0c1c7ad8717d19705',
  '0024_key_rest.sql': 'e4d203bba68c260d5af1ee061bb6d73caf4dbbe41f5d3c0bec822764d044760d',
  '0025_periods.sql': 'cf8412de7226ec4ff8f12bcdc8fd27d78f11e0e760148c2394fcbbb1d1b1698d',
  '0026_signal_times.sql': 'd60a3de4df3611dc587a62ec1b21a640b30ae18440ad1255fe8202c3408b341a',
  '0027_past_periods.sql': '8abcd6e640978c7b9812534e7194c107b0b4779e1870128499d3065c8ddcd5ff',
  '0028_past_runs.sql': '665a100977eb8204bae43cc0a2df227baf50e2f72ee9b18fd5ef48d3e52397ef',
  '0029_requests.sql': '59a9063f430b83653b966856946d50a31da710f049cf899be15a2217a86f1ebd',
  '0030_end_cause.sql': '3c70b2b125be52e9bb5769dda22224434d10205b9eb367603adca77ddc024021',
  '0031_paused_until.sql': 'f36cafc02323e72b5a084560b3af6a34d54051495bb6911b855458ef541543d6',
  '0032_group_retention.sql': 'dfa0562a80cd2e2e26cbd518e5bdb74b55143aea57b8e3c1d20595035d205c15',
  '0033_journals.sql': '6190100c315e653308f30a919b9006804898eedea3ba1fbaf41ccf40c311c987',
  '0034_key_hold.sql': '13918729c2eb7ef48d5f2edace1bf922182a97edb1b3b309e0068988152d2347',
  '0035_log_tail.sql': '86bd235a37af759ac0ea76122c88acc87a078f4ead5277ad5ccf52022c32fd85',
  '0036_failures.sql': '4a8fbe346c6b5209c8f6438fd576929b07ac77791f4291cb92be5fdc9e2532a1',
  '0037_manual_runs.sql': '6e3ca35de5499e7dbd1b0b6ecc26aa0c8f0e8adaa83c6b02fc3e56820175091a',
  '0038_release_0_26.sql': '2f9b0b176cab38eddc5871d03c2d3a99dbbd72ed6a2d6fb977338ea2f3a51c04',
};

describe('the migrations', () => {
  it('are numbered without a gap, and released ones never change', () => {
    const names = readdirSync(folder).toSorted();
    expect(names.map((name) => name.slice(0, 5))).toEqual(names.map((_, i) => `${String(i + 1).padStart(4, '0')}_`));
    const hashes = Object.fromEntries(
      names.map((name) => [
        name,
        createHash('sha256')
          .update(readFileSync(join(folder, name)))
          .digest('hex'),
      ]),
    );
    expect(hashes).toEqual(frozen);
  });
});
