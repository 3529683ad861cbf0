import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import { readTables } from '../../../services/cli/commands/import/tables/read-tables.ts';
import { readSqlDump } from '../../../services/cli/commands/import/tables/sql-dump.ts';
import { Tables, type TableSpec } from '../../../services/cli/commands/import/tables/tables.ts';
import { sourcePath } from '../../harness/import/sources.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-tables-'));
afterAll(() => rmSync(folder, { recursive: true }));

const spec: TableSpec = { name: 'jobs', required: ['id', 'name'], optional: [], blob: 'data' };
const create = 'CREATE TABLE IF NOT EXISTS `my_jobs` (`id` decimal(13,4), name text, `data` blob, KEY `k` (`id`));\n';
const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');

async function rowsOf(content: string | Buffer): Promise<[number, string, string][]> {
  writeFileSync(join(folder, 'in'), content);
  const rows = (await readTables([join(folder, 'in')], [spec])).rows(spec);
  return rows.map((row) => [row.number('id'), row.text('name'), row.blob.toString('hex')]);
}

it.each<[string, string | Buffer]>([
  ['hexadecimal blobs', `${create}INSERT INTO my_jobs VALUES (-1,'it\\'s; (é)',0xAC0027);`],
  ['raw blobs', latin1(`${create}INSERT INTO my_jobs VALUES (-1,'it''s; (\xc3\xa9)',_binary '\xac\\0\\'');`)],
  ['prefixes', `${create}INSERT INTO my_jobs VALUES (-1.0,N'it''s; (é)',_binary 0xAC0027);`],
  ['named columns', `# a\nREPLACE INTO \`db\`.\`MY_JOBS\`(data,name,ID,at) VALUE (x'ac0027',"it's; (é)",-1,now());`],
  [
    'UTF-16, as PowerShell saves it',
    Buffer.from(`\ufeff${create}INSERT my_jobs VALUES (-1,"it's; (é)",0xAC0027);`, 'utf16le'),
  ],
  [
    'a stored routine',
    `${create}DELIMITER ;;\nCREATE PROCEDURE p() BEGIN DO 1; INSERT INTO my_jobs VALUES (2,'',''); END ;;\nDELIMITER ;\nINSERT INTO my_jobs VALUES (-1,"it's; (é)",0xAC0027);`,
  ],
  ['CSV of PostgreSQL', `id,name,data\n-1,it's; (é),\\xac0027\n`],
  ['CSV of a spreadsheet', `\ufeffsep=;\r\nJobs\r\n\r\n"DATA";"ID";"NAME"\r\nAC0027;-1.0;"it's; (é)"\r\n;;\r\n`],
])('reads %s', async (_what, content) => {
  expect(await rowsOf(content)).toEqual([[-1, "it's; (é)", 'ac0027']]);
});

it.each<[string | Buffer, RegExp]>([
  [
    latin1(`${create}INSERT INTO my_jobs VALUES (1,'a',''),\n(2,'\xb6\xd4','');`),
    /in: line 3 has a name that is not UTF-8/,
  ],
  [latin1('id,name\n1,a\n2,\xb6\xd4\n'), /in: line 3 is not UTF-8/],
  ['id,name,data\n1,a,\n2,b', /in: line 3 has 2 values for the 3 columns/],
  ['id,name\n1,a\n2,"b', /in: line 3 has an unmatched quote/],
  ['id,name\n1.79831E+12,a', /in: line 2 has id "1.79831E\+12"/],
  ["INSERT INTO my_jobs VALUES (1,'a','');", /line 1 .* --complete-insert/],
  [`${create}INSERT INTO my_jobs VALUES (1,CONCAT('a','b'),'');`, /line 2 has an expression as its name/],
  [`${create}INSERT INTO my_jobs VALUES (1,'a' || 'b','');`, /line 2 has an expression as its name/],
  ['INSERT INTO `\x1b[2Jjobs` VALUES (1);', /^\P{Cc}+$/u],
  [`${create}INSERT INTO my_jobs SET id = 1;`, /line 2 has an INSERT without VALUES/],
  ['--\n-- PostgreSQL database dump\n--\n', /\\copy/],
  ["INSERT INTO public.my_jobs (id, name) VALUES (1,'D:\\new');", /line 1 has a text with a backslash as its name/],
  [
    "INSERT INTO a VALUES ('D:\\');\nINSERT INTO my_jobs (id, name) VALUES (1,'E:\\');",
    /line 1 has a backslash before/,
  ],
  ["INSERT [dbo].[my_jobs] ([id], [name]) VALUES (1, N'a')\nGO\n", /script of SQL Server/],
  ["CREATE TABLE a (id int)\nGO\nINSERT INTO my_jobs (id, name) VALUES (1,'a');", /script of SQL Server/],
  ['CREATE TABLE other (id int);', /no file has one of these tables/],
  [gzipSync(create), /is compressed/],
  ['name\na\n', /neither an SQL dump nor CSV .* jobs \(id, name\)/],
])('refuses %s', async (content, message) => {
  await expect(rowsOf(content)).rejects.toThrow(message);
});

it.each([
  [`${create}INSERT INTO my_jobs VALUES (1,'a',0x);`, 'a'],
  ["-- MySQL\nINSERT INTO my_jobs (id, name) VALUES (1,'D:\\\\new');", 'D:\\new'],
  ["prompt Loading\nset define off\nINSERT INTO my_jobs (id, name) VALUES (1,'a');", 'a'],
])('reads the row of %j', async (content, name) => {
  expect(await rowsOf(content)).toEqual([[1, name, '']]);
});

it('skips the files of other tables', async () => {
  const files = { 'a.sql': 'CREATE TABLE other (id int);', 'qrtz_locks.csv': 'lock_name\nA', 'b.csv': 'id,name\n1,a' };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const paths = Object.keys(files).map((name) => join(folder, name));
  expect((await readTables(paths, [spec])).rows(spec)).toHaveLength(1);
});

it('skips a value of any size in another table, and counts its lines', async () => {
  const value = `'${"\\'); ''\\\\x\n".repeat(2_000_000)}'`;
  const dump = `${create}INSERT INTO files VALUES (${value});\nINSERT INTO my_jobs VALUES (1,${value},'');`;
  await expect(rowsOf(dump)).rejects.toThrow('line 2000003 has a value of more than 16 MiB as its name');
}, 120_000);

describe('a dump', () => {
  const dump = readFileSync(sourcePath('xxl-job.sql'));
  const jobs: TableSpec = { name: 'xxl_job_info', required: ['id', 'executor_param', 'glue_source'], optional: [] };
  const read = async (chunks: Buffer[]): Promise<string[][]> => {
    const tables = new Tables([jobs]);
    await readSqlDump('dump', Readable.from(chunks), tables);
    return tables.rows(jobs).map((row) => [row.place, ...jobs.required.map((column) => row.text(column))]);
  };

  it('is read alike wherever its chunks end', async () => {
    const whole = await read([dump]);
    expect(whole.map(([place]) => place)).toEqual([20, 21, 22, 23, 24, 25].map((line) => `dump: line ${line}`));
    expect(await read([...dump].map((byte) => Buffer.of(byte)))).toEqual(whole);
  });

  it('is refused with the line wherever it is cut off', async () => {
    for (let end = dump.indexOf('/*!40101'); end < dump.indexOf('-- Dump completed'); end += 7) {
      const part = dump.subarray(0, end);
      const line = part.toString().trimEnd().split('\n').length;
      await expect(read([part])).rejects.toThrow(`dump is cut off at line ${line};`);
    }
  });
});
