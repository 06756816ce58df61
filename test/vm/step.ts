/** Runs one step of a scenario, and prints how long it took. */
export async function step<T>(name: string, work: () => Promise<T>): Promise<T> {
  const started = performance.now();
  const result = await work();
  console.log(`${((performance.now() - started) / 1000).toFixed(0).padStart(6)} s  ${name}`);
  return result;
}
