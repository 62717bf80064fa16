/** Limits for messages. They keep the used memory in proportion to the received bytes. */

/** The maximum number of elements in an array. */
export const MAX_ARRAY_ELEMENTS = 1_000_000
/**
 * The maximum size of a string in bytes. This is the largest int16, the length field of non-compact strings. Kafka has
 * the same limit for compact strings.
 */
export const MAX_STRING_BYTES = 32767
/** The maximum number of tagged fields in one struct, known and unknown. */
export const MAX_TAGGED_FIELDS = 10_000
/**
 * The memory that decoding a message may use, including garbage: this many bytes for each byte of the message, plus
 * `MEMORY_ALLOWANCE` for the whole message. Real messages with short names take up to twenty times their size, and only
 * the allowance lets the largest of them pass. Hostile messages of empty structs could take fifty times their size.
 */
export const MEMORY_PER_BYTE = 8
export const MEMORY_ALLOWANCE = 33_554_432

/**
 * The memory in bytes that V8 uses on a 64-bit machine, including garbage of code that is not compiled yet: the fixed
 * part of an object, array, string and view; a slot in an object or array; a 64-bit number; a `ReceivedTag` with its
 * place in a growing list.
 */
export const OBJECT_BYTES = 24
export const SLOT_BYTES = 8
export const ARRAY_BYTES = 48
export const ELEMENTS_BYTES = 16
export const STRING_BYTES = 96
export const UUID_BYTES = 120
export const VIEW_BYTES = 128
export const INTEGER_BYTES = 64
export const FLOAT_BYTES = 128
export const UNKNOWN_TAG_BYTES = 136
