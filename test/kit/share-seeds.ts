import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

/**
 * Divides a range of seeds among processes of the program at `url`, which takes `--from`, `--seeds` and `--processes`.
 * Each prints its own findings. Returns the highest exit code.
 */
export async function shareSeeds(url: string, from: number, count: number, processes: number): Promise<number> {
  // The same signal reaches the children, and this process waits for their last lines.
  process.on('SIGINT', () => undefined);
  const codes = await Promise.all(
    Array.from({ length: processes }, async (_, i) => {
      const [first, next] = [i, i + 1].map((part) => from + Math.floor((part * count) / processes)) as [number, number];
      const args = ['--from', String(first), '--seeds', String(next - first), '--processes', '1'];
      const [code] = (await once(fork(fileURLToPath(url), args), 'exit')) as [number | null];
      return code ?? 1;
    }),
  );
  return Math.max(...codes);
}
