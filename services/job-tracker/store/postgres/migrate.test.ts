import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { migrations } from './migrate.ts';

/** Released files never change, because a store runs each file only once. */
const frozen: Record<string, string> = {
  '0001_initial.sql': '61765bbbb91ad03cdaf59ac0b0fb432b15ee12c2a51b7c560f325d426f721acb',
  '0002_transitions.sql': 'cf26fbbfab1d2ac8e5e0dd3fc94cdb14a4f021fac3fb368c17f6b379c6852e2f',
  '0003_schedules.sql': 'fbac89687e3fa79920bd29e70ae64a31d084124c05eb9f374d0e00c4358015fa',
  '0004_bounded_alter.sql': 'c77b211fd5c00e79b00ab2e10badb991f8baa4d54cfc4440679d08c7e02d4147',
  '0005_enrolled.sql': '62c78e7dd323015cb77e2028b943d315f30b89135182e4fb4744a8327575d4f7',
  '0006_clock_set_back.sql': '116567d5b7a6fd7beb832d54303f4154813001bb69453c0b9b659411c202ac05',
  '0007_stretches.sql': '2d36fba02a8653bf4c718677a5a9f87e82be503a578b34834621957b044954c4',
  '0008_known_since.sql': 'bbbd4c5b7bac1e4c630ad6060e4372266c46bfc9c1cd3f1fea813799475c41e3',
  '0009_blocks.sql': 'a915c9ba0e4c20b02b6b79550c532721ce80d831ce99b2cba11713b914855afc',
  '0010_chapters.sql': '1e60a43f5b8a6af7edac97d635f9d9b74ee2cbb27be13027bf5f8c54c5d5caf6',
  '0011_functions.sql': '8a11f9108986a2a1cc6aa37048a3b4e26203bfe9b5c6bffb2b4891cbdd34c6b6',
  '0012_placement.sql': 'e2db3df256c05b79776ad4556bcc60b87fc26ef408dcf07ab0f413ee22265382',
  '0013_audit.sql': '192494a7ab8038a6383453406eaf0d0b09be630c195a75a274a3087add215c12',
  '0014_several_groups.sql': '1058c85a613196e95382fc6437e3d437d1dea87155e10881e517b967476ddd8b',
  '0015_statistics.sql': 'c0c3c9f91a5da9437a11069c868fd9deae99ea12a799d6041be48319e71428e2',
  '0016_schedule_versions.sql': 'aab5d57a4f4d4b3699d8ff61f07d3104424f3e5035e56fd925bddcf2c88bb277',
  '0017_users.sql': 'd8998f3915e4c9154341dff80ca77f2bc181f12993351fc8764e154ccfe9a463',
  '0018_ready_types.sql': 'c178762d8ca0afc47cc48a35b27a14f5e178af31eac43433f10cbbf9f1091d63',
  '0019_worker_kinds.sql': '9ba5ac0e94f818245c106f675a46999e6a31b18e900b1064d772f9f778725bde',
  '0020_replica_identity.sql': '3f96b17b7211013a40817055188a230ceec1d1f7e74394719aebf36662f80d18',
  '0021_catalog.sql': '8d4fe586df4e10e884aa41fd0e1bbbc6ae780b6407698503be5f748e7618132b',
  '0022_enrolled_suspended.sql': '81d714c2f1364e5d787e5d5d9f24a7aeba4b0cd6ee0a8ec11ae0f2956bc10bef',
  '0023_last_runs.sql': '4223fc8eaa86db2d0bb748d3b49c703bf0a630d06d553af2cc93259912fcf50f',
  '0024_keys.sql': '375b6c5b7a9c6e7824f336f255d3fab01efd2ea3f957509d5b92f2ba560c62fa',
  '0025_run_state.sql': '049473afd3c549e6bf79261b5163d0b5cafc6efc0cb622e918dd78603a57a48a',
  '0026_registry.sql': 'ad4349f8a60cedef4c10f6842e792715f58a48961d7eadd2b11d8be42ad0cca0',
  '0027_write_marks.sql': '847c773fbda6d93d2f4398d82fb30f408726e402a24978f8a3f1d29ae80df5f6',
  '0028_ended_state.sql': '6c4a10d46c9e45baeb01dbfef9fba0d9845a019c1e1c6d713fb8a102891d6730',
  '0029_begun_runs.sql': 'ec0af378e0e6e3ef8ade71ebe16f4bb7c7bd28b81c35a74d58e49903d16cf039',
  '0030_key_rest.sql': 'efeef573193a1607f5ff14b857d858dcfe7d8d4d80f01c2f823e6991fc3e625b',
  '0031_periods.sql': 'feb8403758b17be3d32f3f84ec44ceeed71f3a3b74a3e1e77a122908ee93635a',
  '0032_lone_key.sql': '7059bc62a2bd2d60b74659700f729b824782083441ab1af3d5252e334b20940f',
  '0033_signal_times.sql': '4935b9e8448b1ee25ed86237a73be1437892788e53de630993233c47d8786d59',
  '0034_past_periods.sql': 'a9403205214efa0146a62aed0c90da6d4a825a3b7f157ef8bd97209593139dd0',
  '0035_past_runs.sql': '040cbcb91229851e5b626b52f4cae09c9db7b6b01b8fc0aa7b3a1d60bac60ce4',
  '0036_requests.sql': '07f4cefd0cfe12186079f72ff02cedfe2123dc3821528333cbe7734684352c84',
  '0037_end_cause.sql': 'f01ec97fbec9f68091e770eacc7bfdc7b04ad23cef21a67379d04c5808f913f5',
  '0038_paused_until.sql': '46adffc44d15c8a557bd21c9a99998ce18d7701af8fb9bfcd790d6da786e8625',
  '0039_group_retention.sql': '5c2c82b021b75275ca4f9664ffb4e10d5192a02c312a28728fd5f9b160ef2291',
  '0040_journals.sql': 'e9832574242fe1bcb760125bce7040d4bb24e244ac2dadeaa5785a918554e997',
  '0041_key_hold.sql': 'e18ecd53fcc0ea08e9d0b1d36c6e07d8e2c268d98a020a85768befbb437787a6',
  '0042_log_tail.sql': '62278b6d44022433c9db04588e30e88cade4675d4a412c6f459eb1a95a6555f8',
  '0043_failures.sql': 'ad3b7086a07cc3765c9b4efc503ee9065ec5d52a591af0905ac120b807dbc425',
  '0044_manual_runs.sql': '400e33a51c54335256a2fe55e50b2de6cd078cd144cbc06ce4b28f9bbc772c28',
  '0045_release_0_26.sql': 'd65e303411783a577c90fa5d0dc89a4f4e6fe53254e9514f659b4ac5291f0b6b',
};

describe('the migrations of PostgreSQL', () => {
  it('are numbered without a gap, and released ones never change', () => {
    expect(migrations.map(({ version }) => version)).toEqual(migrations.map((_, i) => i + 1));
    const hashes = Object.fromEntries(
      migrations.map(({ name, sql }) => [name, createHash('sha256').update(sql).digest('hex')]),
    );
    expect(hashes).toEqual(frozen);
  });
});
