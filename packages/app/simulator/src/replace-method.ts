/** Replaces a method of a class. Returns the function that restores it. */
export function replaceMethod<T extends object, K extends keyof T>(target: T, name: K, method: T[K]): () => void {
  return wrapMethod(target, name, () => method)
}

/** Like `replaceMethod`, for a new method that calls the old one. */
export function wrapMethod<T extends object, K extends keyof T>(
  target: T,
  name: K,
  wrap: (original: T[K]) => T[K],
): () => void {
  const original = target[name]
  target[name] = wrap(original)
  return () => {
    target[name] = original
  }
}

/** Replaces the getter of a property of a class. Returns the function that restores it. */
export function replaceGetter<T extends object, K extends keyof T & string>(
  target: T,
  name: K,
  getter: () => T[K],
): () => void {
  const original = Object.getOwnPropertyDescriptor(target, name)!
  Object.defineProperty(target, name, { configurable: true, get: getter })
  return () => void Object.defineProperty(target, name, original)
}

/** Combines restore functions in reverse order, because two of them may wrap the same method. */
export function restoreAll(...restorers: readonly ((() => void) | undefined)[]): () => void {
  return () => {
    for (const restore of restorers.toReversed()) restore?.()
  }
}
