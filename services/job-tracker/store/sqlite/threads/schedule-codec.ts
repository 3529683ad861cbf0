import type { Alter, EndRuns, Enroll, Fire, FireRun, PassedTime, Release } from '../../schedule-store.ts';
import type { Transition } from '../../transitions.ts';
import { finalStateOf, stateCodes } from '../../common/codes.ts';
import { policyOf, policyText } from '../../common/policy-text.ts';
import type { BatchPacker, BatchReader } from './batch-codec.ts';

/** Transitions of schedules on their way to the writer's thread. */
type OfSchedule = Enroll | Fire | Alter | EndRuns | Release;

const endCauses = ['suspend', 'delete', 'cancel'] as const satisfies EndRuns['by'][];
const changes = ['suspend', 'resume', 'next', 'delete'] as const satisfies Alter['change'][];

export function packSchedule(packer: BatchPacker, t: OfSchedule): void {
  switch (t.kind) {
    case 'enroll':
      packer.texts(t.id, t.taskId, t.plan);
      packer.numbers.push(
        packer.name(t.nodeGroup),
        packer.name(t.type),
        packer.name(t.submitNodeGroup),
        packer.name(policyText(t.policy)),
        t.priority,
        t.createdAt,
        (t.clientId ? 1 : 0) |
          (t.needFeedback ? 2 : 0) |
          (t.replaceOnExist ? 4 : 0) |
          (t.fromFailStore ? 8 : 0) |
          (t.suspended ? 16 : 0),
      );
      packer.optional(t.nextAt);
      packer.job(t.job);
      packer.request(t.request);
      break;
    case 'fire':
      packer.numbers.push(packer.name(t.nodeGroup), t.sched, t.version, t.over ? 1 : 0, t.at);
      packer.optional(t.from);
      packer.optional(t.nextAt);
      packer.numbers.push(t.runs.length, t.passed.length, t.record === undefined ? 0 : 1);
      if (t.record !== undefined) {
        packer.texts(t.record.ran ?? '');
        packer.optional(t.record.lastAt);
      }
      packer.numbers.push(t.periods === undefined ? 0 : 1);
      if (t.periods !== undefined) packer.texts(t.periods.from ?? '', t.periods.to);
      for (const run of t.runs) packRun(packer, run);
      for (const { id, taskKey, scheduledAt, state, message, job } of t.passed) {
        packer.texts(id, taskKey, message);
        packer.numbers.push(scheduledAt, stateCodes[state]);
        packer.job(job);
      }
      break;
    case 'alter':
      packer.texts(t.taskId);
      packer.numbers.push(packer.name(t.nodeGroup), changes.indexOf(t.change), t.at);
      packer.optional(t.nextAt);
      packer.optional(t.version);
      packer.bound(t);
      break;
    case 'endRuns':
      packer.texts(t.taskId);
      packer.numbers.push(packer.name(t.nodeGroup), endCauses.indexOf(t.by), t.max, t.at);
      break;
    case 'release':
      packer.numbers.push(packer.name(t.nodeGroup), t.seq, t.at);
      break;
  }
}

function packRun(
  packer: BatchPacker,
  { id, taskKey, scheduledAt, held, counts, start, job, runState, policy }: FireRun,
): void {
  packer.texts(id, taskKey);
  packer.numbers.push(scheduledAt, (held ? 1 : 0) | (counts ? 2 : 0) | (policy ? 4 : 0));
  packer.start(start);
  packer.job(job);
  packer.state(runState);
  if (policy) packer.texts(policyText(policy));
}

export function unpackSchedule(reader: BatchReader, kind: OfSchedule['kind'], partition: number): Transition {
  switch (kind) {
    case 'enroll':
      return unpackEnroll(reader, partition);
    case 'fire':
      return unpackFire(reader, partition);
    case 'alter':
      return {
        kind,
        partition,
        taskId: reader.text(),
        nodeGroup: reader.name(),
        change: changes[reader.number()] as Alter['change'],
        at: reader.number(),
        nextAt: reader.optional(),
        version: reader.optional(),
        ...reader.bound(),
      };
    case 'endRuns':
      return {
        kind,
        partition,
        taskId: reader.text(),
        nodeGroup: reader.name(),
        by: endCauses[reader.number()] as EndRuns['by'],
        max: reader.number(),
        at: reader.number(),
      };
    case 'release':
      return { kind, partition, nodeGroup: reader.name(), seq: reader.number(), at: reader.number() };
  }
}

function unpackEnroll(reader: BatchReader, partition: number): Enroll {
  const [id, taskId, plan] = [reader.text(), reader.text(), reader.text()];
  const [nodeGroup, type, submitNodeGroup, policy] = [reader.name(), reader.name(), reader.name(), reader.name()];
  const [priority, createdAt, flags] = [reader.number(), reader.number(), reader.number()];
  return {
    kind: 'enroll',
    id,
    partition,
    nodeGroup,
    taskId,
    type,
    priority,
    createdAt,
    submitNodeGroup,
    plan,
    clientId: (flags & 1) !== 0,
    needFeedback: (flags & 2) !== 0,
    replaceOnExist: (flags & 4) !== 0,
    fromFailStore: (flags & 8) !== 0,
    suspended: (flags & 16) !== 0,
    policy: policyOf(policy),
    nextAt: reader.optional(),
    job: reader.job() ?? Buffer.alloc(0),
    request: reader.request(),
  };
}

function unpackFire(reader: BatchReader, partition: number): Fire {
  const [nodeGroup, sched, version, over, at] = [
    reader.name(),
    reader.number(),
    reader.number(),
    reader.number(),
    reader.number(),
  ];
  const [from, nextAt, runs, passed] = [reader.optional(), reader.optional(), reader.number(), reader.number()];
  const record = reader.number() === 1 ? { ran: reader.text(), lastAt: reader.optional() } : undefined;
  const periods = reader.number() === 1 ? { from: reader.text() || undefined, to: reader.text() } : undefined;
  return {
    kind: 'fire',
    partition,
    nodeGroup,
    sched,
    version,
    over: over === 1,
    at,
    from,
    nextAt,
    record,
    periods,
    runs: Array.from({ length: runs }, () => unpackRun(reader)),
    passed: Array.from({ length: passed }, () => unpackPassed(reader)),
  };
}

function unpackRun(reader: BatchReader): FireRun {
  const [id, taskKey, scheduledAt, flags] = [reader.text(), reader.text(), reader.number(), reader.number()];
  return {
    id,
    taskKey,
    scheduledAt,
    held: (flags & 1) !== 0,
    counts: (flags & 2) !== 0,
    start: reader.start(),
    job: reader.job(),
    runState: reader.state(),
    ...((flags & 4) !== 0 && { policy: policyOf(reader.text()) }),
  };
}

function unpackPassed(reader: BatchReader): PassedTime {
  const [id, taskKey, message, scheduledAt, state] = [
    reader.text(),
    reader.text(),
    reader.text(),
    reader.number(),
    reader.number(),
  ];
  return { id, taskKey, scheduledAt, message, state: finalStateOf(state) as PassedTime['state'], job: reader.job() };
}
