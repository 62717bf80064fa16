declare module 'fs-native-extensions' {
  /**
   * Takes an exclusive lock on the whole file. False if another process has a lock. Throws other errors with `code`.
   */
  export function tryLock(fd: number): boolean
  export function unlock(fd: number): void
}
