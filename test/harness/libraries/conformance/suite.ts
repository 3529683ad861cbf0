/*
 * The conformance suite for worker libraries. Each library supplies a test program, and a test file that calls
 * `describeConformance`. `node-program.ts` is the model.
 *
 * Command line: `PROGRAM MODE OPTIONS`, where MODE is `work`, `submit` or `names`. OPTIONS is one JSON object:
 *   address   the console's URL (json), or HOST:PORT of the gateway (grpc) or of the tracker (stream)
 *   usesGateway   only for stream: true if the address is that of the gateway
 *   group     the node group
 *   effects   path of the effects file
 *   slots     number of jobs at once; a program without the ability `slots` may run one
 *   lease     milliseconds
 *   grace     milliseconds that running jobs get after SIGTERM
 *   access    only with TLS: a folder with `ca.crt` and `token`
 *
 * `submit` reads one job as JSON from standard input, submits it and exits with 0. The job has `task_id`, `node_group`,
 * `type`, and `payload` as plain text. With the ability `json-jobs` it may have `payload_json` or `workflow` instead. If the
 * library refuses the job, the program prints "refused REASON: MESSAGE" and exits with 3.
 *
 * `names` [names] reads a JSON list of names from standard input, submits jobs of type `obey` that return a text, and writes
 * the lines of a report to EFFECTS.report. CUT is "Vielen Dank für alles " and the first half of 👍 in the language's encoding.
 *   1. It submits `cut`, with CUT as its title and as the parameter `name`, and then `healthy`. Both return "ok".
 *   2. It submits a job with CUT as its task id, one with it as its limit key, and one with it as its request id. For each it
 *      reports "refused REASON: MESSAGE".
 *   3. [submit-many] It submits `before-cut`, CUT and `after-cut` in one call, and reports "many " with their reasons, joined by
 *      commas. They return "ok".
 *   4. For each name it submits a job with that task id, which returns the name, to the group and to GROUP-idle. Then it looks
 *      each up in GROUP-idle, reports "found TASK_ID", and cancels the first, the third and so on, by task id if it can.
 *
 * `work` runs these job types until SIGTERM. Their runners append lines `EVENT TASK_ID ATTEMPT` to the effects file, each
 * with one write: `start` first, `tick` as below, and `done` just before they return a result (not before they throw).
 *   Type `echo` returns its payload in lower-case hex.
 *   Type `count` [typed] is a typed job whose payload has the whole number `count`. It returns "counted".
 *   Type `steps` [durable] is a durable job, which `step-script.ts` specifies.
 *   Type `vm` [durable] is a typed durable job with the members `do` and `text`. Its step `create` returns the number
 *   9007199254740993. Then `sleep` sleeps for an hour, `fail` fails without a retry, and `return` notes `done` and returns `text`.
 *   Its cancel handler, and its failure handler, which undoes, append "STATE TASK_ID TEXT CREATE none" to EFFECTS.RUN_ID, all of
 *   the ended run; "none" says that the step `attach` has not succeeded. They go on as `hold`, and note `done`.
 *   Three typed jobs act as `obey`, and declare rules or limits. `retried` has 2 retries after 1 ms, a timeout of 1 h and the
 *   max_lost 5. `once` is at-most-once, and has the key "acme". `limited` has max_running 1 and 50 starts per second.
 *   Type `obey` has a JSON payload, and acts on its member `do`:
 *     return   returns `text`, or null if there is none
 *     throw    throws an ordinary error whose message is `text`, repeated `count` times
 *     crash    does the worst short of an exit: a panic, an Error of Java, a SystemExit
 *     hold     notes `tick` every 100 ms until the file EFFECTS.TASK_ID exists, then returns "released". When the library
 *              asks it to stop, it ends without `done`, in the usual way of the language
 *     edit     sets max_running of the type `text` to `count` and pauses it, with the library. If `count` is 0, it removes
 *              that limit and resumes the type. It returns "edited"
 *   and with the ability in brackets:
 *     fail     [outcomes] ends as FAILED with `text`, without a retry
 *     later    [outcomes] in attempt 1 asks for a retry after 1 ms; then returns "again"
 *     save     [checkpoints] without a checkpoint, saves `text` and sleeps for 1 ms; with one, returns the saved text
 *     input    [inputs] returns the input that `text` names
 *     log      [logs] logs `count` lines "NUMBER TEXT", from 0, reports the progress 0.5, and goes on as `hold`
 *     burst    [logs] as `log`, but a line whose NUMBER ends in 0 is a warning, and one whose NUMBER ends in 999 an error
 *     block    [abandons or kills] as `hold`, but ignores each request to stop
 *     swallow  [mark-done] as `hold`, but when it is asked to stop, it returns "stopped". If `text` is "done", it calls `markDone` first
 *     spawn    [kills] runs `/bin/sh -c TEXT` and waits for it
 *     die      [kills] sends SIGKILL to the process in which it runs
 *     parts    [parts] adds a part of type `obey` for each member of `parts`, which maps names to payloads. With `wait`, it
 *              waits and returns "NAME=RESULT" of all, sorted and joined by commas; otherwise it returns "added"
 *     cut      [names] returns CUT
 *     signals  [names] returns the values of the signals that the lines of `text` name, joined by commas
 *     batches  [batches] runs a batch for each line of `text`, with that name and one part `member-NUMBER`, from 0, that returns
 *              the name. It returns the results of all batches, one a line
 *     call     [batches] runs with `runPart` the part TASK_ID-part, which does `text` with the text "41". It reads the result as a
 *              number, and returns that plus 1. With `count` 1 it catches the part's failure, and returns "caught PART"
 *     keyed    [batches] runs one batch with the max_parallel `count`, or none if that is 0. Each line of `text` is the limit key
 *              of a part `keyed-NUMBER`, from 0, that is a job with `hold`. It returns "ended"
 *     overrides  [batches] submits typed jobs of `retried` that throw: `own-zero` with 0 retries and the timeout 0, `own-once`
 *              with at-most-once, `own-both` with that and 2 retries, and `own-none` without options. Then it runs such a part
 *              `own-part` with 0 retries, accepts its failure, and returns "submitted"
 *     waits    [waits] submits `count` jobs of type `obey` to GROUP-idle with the worker's own client. They have the task ids
 *              TASK_ID-NUMBER, from 0, and return their NUMBER. It begins to wait for all at once, and goes on as `hold`, but
 *              before each tick submits a job of type `echo` to GROUP-idle, and appends the microseconds of that call as a
 *              line to EFFECTS.submits. Once released, it returns the number of runs whose result is their own NUMBER
 *     follow   [waits] notes one `tick`, and makes a handle for the run of GROUP-idle whose id is `text`. With `count` 1 it reads the
 *              run's status and returns the id in it, and with 2 it cancels the run and returns "true"; otherwise it waits for the
 *              run and returns its result. It returns the reason of an error of the library
 *     emit     [feeds] emits `count` texts "NUMBER TEXT", from 0, goes on as `hold`, and then emits "last"
 *     read     [feeds, waits] notes one `tick`, and follows a feed. `text` is "RUN_ID CURSOR". It returns the items, joined by
 *              commas: a value as its text, "begin ATTEMPT" and "end STATE"
 *     skip     [durable] cancels the run of GROUP whose id is `text` without its handlers, and returns "skipped"
 *     period   [periods] returns "FROM UNTIL DATE" of its data period, the first two in milliseconds
 *
 * After each case, `Stage.judge` checks four rules: green only after the work, no two attempts at once, a finished result
 * is stored, and the worker takes a further job.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sized } from '../../../kit/sized.ts';
import { aheadCases } from './ahead-cases.ts';
import type { Case, Library } from './case.ts';
import { durableCases } from './durable-cases.ts';
import { faultCases } from './fault-cases.ts';
import { feedCases } from './feed-cases.ts';
import { followCases } from './follow-cases.ts';
import { handlerCases } from './handler-cases.ts';
import { nameCases } from './name-cases.ts';
import { operateCases } from './operate-cases.ts';
import { optionCases } from './option-cases.ts';
import { partCases } from './part-cases.ts';
import { runnerCases } from './runner-cases.ts';
import { olderRelease, Server } from './server.ts';
import { Stage } from './stage.ts';
import { transportCases } from './transport-cases.ts';
import { typeCases } from './type-cases.ts';

function applies({ needs = [], isLong, setup }: Case, { abilities, transport }: Library): boolean {
  if (isLong && sized(true, false)) return false;
  if (setup?.hasProxy && transport === 'stream' && !setup.usesGateway) return false;
  return needs.every((ability) => abilities.includes(ability));
}

const allCases = [
  ...transportCases,
  ...faultCases,
  ...runnerCases,
  ...typeCases,
  ...aheadCases,
  ...partCases,
  ...nameCases,
  ...followCases,
  ...feedCases,
  ...durableCases,
  ...handlerCases,
  ...optionCases,
  ...operateCases,
];

/** Declares a test for each case that the library has the abilities for. */
export function describeConformance(library: Library, table: readonly Case[] = allCases): void {
  describe('conformance', () => {
    const servers: Server[] = [];
    const stages: Stage[] = [];
    const usual = new Server();
    let shared: Promise<Stage> | undefined;
    const open = async (setup: Case['setup'] = {}): Promise<Stage> => {
      const server = setup.server ? new Server(setup.server) : usual;
      const stage = new Stage(library, server, `g${stages.length}`, setup);
      stages.push(stage);
      if (server !== usual) {
        servers.push(server);
        await server.start();
      }
      await stage.start();
      return stage;
    };
    const cases = table.filter((each) => applies(each, library));
    if (cases.some(({ setup }) => setup?.server === 'older')) beforeAll(() => void olderRelease(), 900_000);
    beforeAll(() => usual.start());
    afterAll(async () => {
      for (const stage of stages) stage.close();
      await Promise.all([usual, ...servers].map((server) => server.close()));
    });

    for (const { name, setup, play } of cases)
      it.concurrent(`${library.name}: ${name}`, async ({ onTestFailed }) => {
        const stage = await (setup ? open(setup) : (shared ??= open()));
        onTestFailed(() => void process.stderr.write(`Output of the worker in "${name}":\n${stage.output}\n`));
        await play(stage);
        expect(await stage.judge()).toEqual([]);
        if (setup) stage.close();
      });
  });
}
