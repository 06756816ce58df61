/** Returns every `period`th item, and at least one. Together, `period` consecutive seeds select all items. */
export function sample<T>(items: readonly T[], seed: number, period: number = items.length): T[] {
  const stride = Math.min(period, items.length);
  return items.filter((_item, index) => index % stride === seed % stride);
}
