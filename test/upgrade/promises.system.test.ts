import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../shared/package-root.js';
import { goSourceFacts } from './go-facts.js';
import { javaSourceFacts } from './java-facts.js';
import { brokenPromises, type Facts, readFacts, writeFacts } from './promises.js';
import { factsOf } from './promises-of.js';
import { pythonSourceFacts } from './python-facts.js';

it('keeps every name that users of former releases rely on', async () => {
  const promised = readFacts(readFileSync(join(packageRoot, 'test/upgrade/fixtures/promises.txt'), 'utf8'));
  expect(Object.keys(promised).length).toBeGreaterThan(100);
  expect(brokenPromises(promised, await factsOf(packageRoot))).toEqual([]);
}, 600_000);

it('reports names that are gone or have changed, and accepts new ones', () => {
  const promised = { 'lts job get': ['--task-id=', '-o'], 'type Job': ['a?', 'b'], 'settings of x': ['c'] };
  expect(brokenPromises(promised, { ...promised, new: ['d'], 'lts job get': ['-o', '--new', '--task-id='] })).toEqual(
    [],
  );
  expect(brokenPromises(promised, { 'lts job get': ['--task-id', '-o'], 'type Job': ['a', 'b'] })).toEqual([
    'lts job get: --task-id= is gone or has changed',
    'type Job: a? is gone or has changed',
    'settings of x: there is none any more',
  ]);
});

const python = `__all__ = ["Task"]

class Task(Base):
    def __init__(
        self, url: dict[str, int], name: str = "a, b", *, lease: float = 1.0
    ) -> None:
        self.url, self._name = url, name

    @property
    def stopped(self) -> bool:
        return False
`;

it.each([
  ['["Task"]', '[]', 'exports: Task'],
  ['(Base)', '', 'class Task: base=Base'],
  ['self.url', 'self._url', 'class Task: url'],
  ['@property', '', 'class Task: stopped'],
  ['lease', 'term', 'def Task.__init__: lease'],
  [' = 1.0', '', 'def Task.__init__: lease='],
  ['name:', 'other: int = 0, name:', 'def Task.__init__: 1:name'],
  ['*,', '*, other: int,', 'def Task.__init__: required=1'],
])('reports a Python library in which %j becomes %j', (before, after, fact) => {
  const broken = brokenPromises(pythonSourceFacts(python), pythonSourceFacts(python.replace(before, after)));
  expect(broken).toContain(`python ${fact} is gone or has changed`);
});

it('accepts a Python method that moves to a base class, and reports one that changes there', () => {
  const library = (own: string, inherited: string): Facts =>
    pythonSourceFacts(`__all__ = ["Worker"]\n\nclass Hooks:\n${inherited}\n\nclass Worker(Hooks):\n${own}\n`);
  const method = '    def around(self, hook) -> None:';
  expect(brokenPromises(library(method, ''), library('', method))).toEqual([]);
  expect(brokenPromises(library(method, ''), library('', method.replace('hook', 'other')))).toContain(
    'python def Worker.around: hook is gone or has changed',
  );
});

const java = `public final class Worker implements AutoCloseable {
  public record Period(Instant from) {}
  public static Worker of(Map<String, Long> limits, int slots) {}
}`;

it.each([
  ['public final', 'final', 1],
  [' implements AutoCloseable', '', 1],
  ['from', 'start', 1],
  ['public static', 'static', 1],
  ['static ', '', 1],
  ['Long', 'Integer', 1],
  ['slots)', 'slots) throws IOException', 1],
  ['slots', 'count', 0],
])('a Java library in which %j becomes %j breaks %i promises', (before, after, count) => {
  expect(brokenPromises(javaSourceFacts(java), javaSourceFacts(java.replace(before, after)))).toHaveLength(count);
});

const annotation = `public @interface Runs {
  String value() default "default";
  int retries();
}`;

const settings = `@ConfigurationProperties("lts")
public record Settings(
    String group,
    @DefaultValue("8") int slots) {}`;

it.each([
  ['value', 'type', 2],
  [' default "default"', '', 1],
  ['retries()', 'retries() default 0', 0],
  ['group', 'queue', 1],
  ['int slots', 'long slots', 1],
  ['group,', 'group,\n    String owner,', 0],
])('a Spring starter in which %j becomes %j breaks %i promises', (before, after, count) => {
  const broken = [annotation, settings].flatMap((source) =>
    brokenPromises(javaSourceFacts(source), javaSourceFacts(source.replace(before, after))),
  );
  expect(broken).toHaveLength(count);
});

const go = `type Options struct {
\tSlots int
\tToken func(ctx context.Context) (string, error)
\t*Attempt
\tmutex sync.Mutex
}

var (
\tErrTimeout = errors.New("timed out")
)

func Cron(expression, zone string) Option { return nil }

func (w *Worker) Run(ctx context.Context) (err error) {
}`;

it.each([
  ['Slots int', 'Slots int64', 1],
  ['(string, error)', 'string', 1],
  ['*Attempt', '', 1],
  ['ErrTimeout', 'errTimeout', 1],
  ['expression, zone', 'expression', 1],
  ['Run(', 'Start(', 1],
  [' (err error)', '', 1],
  ['(err error)', 'error', 0],
  ['expression, zone', 'times string, place', 0],
  ['mutex sync.Mutex', 'Tags []string', 0],
])('a Go module in which %j becomes %j breaks %i promises', (before, after, count) => {
  expect(brokenPromises(goSourceFacts(go), goSourceFacts(go.replace(before, after)))).toHaveLength(count);
});

it('reads the file as it was written, also long lines', () => {
  const facts = { none: [], 'lts x, .job': Array.from({ length: 60 }, (_, i) => `--name-${i}=`) };
  expect(readFacts(writeFacts(facts))).toEqual(facts);
});
