// Measures the cells of a benchmark's table, and prints the table.

export const seconds = (ms) => (ms / 1000).toFixed(ms < 9950 ? 1 : 0);

/** Calls `measure` for each cell, `atOnce` at a time. A cell whose measurement throws gets `error`, and fails the program. */
export async function measureCells(cells, atOnce, measure) {
  const waiting = [...cells];
  async function work() {
    for (let cell; (cell = waiting.shift());) {
      try {
        await measure(cell);
      } catch (error) {
        cell.error = error;
        process.exitCode = 1;
        console.error(`${cell.name}: ${error.message}`);
      }
    }
  }
  await Promise.all(Array.from({ length: atOnce }, work));
}

/** The first `labels` columns hold text, and the others figures. */
export function printTable(head, rows, labels = 1) {
  const rule = head.map((_, column) => (column < labels ? '---' : '---:'));
  for (const cells of [head, rule, ...rows]) console.log(`| ${cells.join(' | ')} |`);
}
