export type DisposableGenerator<T> = AsyncGenerator<T, void, void> & AsyncDisposable;

/**
 * Makes `return` and `await using` call `cancel` first. On its own, a generator handles `return` only after its pending
 * `next`, which may wait forever, and runs no cleanup if it has not started.
 */
export function cancelable<T>(
  generator: AsyncGenerator<T, void, void>,
  cancel: () => void,
): DisposableGenerator<T> {
  const finish = generator.return.bind(generator);
  const stop = (): Promise<IteratorResult<T, void>> => {
    cancel();
    return finish();
  };
  return Object.assign(generator, {
    return: stop,
    [Symbol.asyncDispose]: async () => void (await stop()),
  });
}
