/**
 * On a case-insensitive file system, `orders-0` and `ORDERS-0` name the same directory. A controller on such a file
 * system refuses the second topic, but the controller may run on another machine, so each broker checks as well.
 */
import { DiskError } from '@ottla/base'
import { METADATA_DIR } from './dir-scan.ts'

/** Only the new replica is affected: the log directory stays online. */
export class CaseCollisionError extends DiskError {
  constructor(name: string, existing: string) {
    super('create', name, 'EEXIST')
    this.message = `${name} collides with ${existing} on this case-insensitive file system. Delete one of the topics or move log.dirs to a case-sensitive volume, then restart the broker`
  }
}

/** The names (`topic-partition`) of a broker's partition directories, indexed by their lower-case form. */
export class DirectoryNames {
  readonly #spellings = new Map<string, readonly string[]>([[METADATA_DIR, [METADATA_DIR]]])

  add(name: string): void {
    this.#spellings.set(name.toLowerCase(), [...this.otherSpellings(name), name])
  }

  delete(name: string): void {
    const others = this.otherSpellings(name)
    if (others.length === 0) this.#spellings.delete(name.toLowerCase())
    else this.#spellings.set(name.toLowerCase(), others)
  }

  otherSpellings(name: string): string[] {
    return this.#spellings.get(name.toLowerCase())?.filter((other) => other !== name) ?? []
  }
}
