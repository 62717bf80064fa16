/** The global `Buffer`. The package lacks base64url, in which Kafka writes its ids. */
import { Buffer } from 'buffer/index.js'

type Method = (this: Buffer, ...args: unknown[]) => unknown
const from = Buffer.from.bind(Buffer) as Method
const toString = Reflect.get(Buffer.prototype, 'toString') as Method
const write = Reflect.get(Buffer.prototype, 'write') as Method
/** The decoder of base64 also reads base64url. */
const normalizeEncoding = (argument: unknown, index: number): unknown =>
  index > 0 && argument === 'base64url' ? 'base64' : argument

Object.assign(Buffer, {
  from: (...args: unknown[]): unknown => Reflect.apply(from, Buffer, args.map(normalizeEncoding)),
})
Object.assign(Buffer.prototype, {
  toString(this: Buffer, ...args: unknown[]): unknown {
    if (args[0] !== 'base64url') return toString.apply(this, args)
    const text = toString.call(this, 'base64', args[1], args[2]) as string
    return text.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
  },
  write(this: Buffer, ...args: unknown[]): unknown {
    return write.apply(this, args.map(normalizeEncoding))
  },
})

export { Buffer }
