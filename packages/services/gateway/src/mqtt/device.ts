/** The connection of one device, from CONNECT to its end. */

import { randomUUID } from 'node:crypto'
import { type Clock, drained, type LogSummarizer, type Meter, Mutex } from '@ottla/base'
import type { ProducerRecord } from '@ottla/client'
import type { Authenticator } from '@ottla/http/auth'
import type { Caller } from '@ottla/service-kit'
import type { IConnectPacket, IPublishPacket, Packet } from 'mqtt-packet'
import { requireUserTopic } from '../control-resources.ts'
import { gatewayError } from '../errors.ts'
import { ByteSemaphore } from './byte-semaphore.ts'
import { MqttError, ReasonCode, toMqttError } from './errors.ts'
import { ConnectionClosedError, type PacketStream } from './packet-stream.ts'
import { type Message, recordOf } from './record.ts'
import type { Routes } from './routes.ts'

/** Covers the TLS handshake and CONNECT. */
const CONNECT_TIMEOUT_MS = 10_000
/** For the remainder of a partially received packet. */
const PACKET_TIMEOUT_MS = 60_000
/** Allows for a will and a long password. */
const MAX_CONNECT_BYTES = 16 * 1024
/** The limit on unacknowledged bytes per connection. Each message is charged MESSAGE_OVERHEAD_BYTES extra. */
const MAX_DEVICE_UNACKED_BYTES = 1024 * 1024
const MESSAGE_OVERHEAD_BYTES = 2048
/** A connection may read one packet of this size without permits. Its socket buffer is larger anyway. */
const SMALL_PACKET_BYTES = 16 * 1024
/** Buffered packets never block, so yield to the event loop after this many. */
const PACKETS_PER_YIELD = 64
const MAX_REASON_LENGTH = 200

/** A device that stalls mid-packet holds only `partialPackets` permits, so it cannot block others' small packets. */
export interface ByteLimits {
  readonly unacknowledged: ByteSemaphore
  /** For packets above SMALL_PACKET_BYTES that are not complete yet. */
  readonly partialPackets: ByteSemaphore
}

export interface DeviceHost {
  readonly authenticator: Authenticator<Caller>
  readonly clock: Clock
  readonly written: Meter
  readonly routes: Routes
  readonly maxPacketBytes: number
  readonly warnings: LogSummarizer
  /** Closes the user's older connection with this client id, and returns the user's limits. Throws MqttError. */
  readonly enter: (device: DeviceConnection, caller: Caller, clientId: string) => ByteLimits
}

interface OutgoingRecord {
  readonly topic: string
  readonly record: ProducerRecord
}

export class DeviceConnection {
  readonly #wire: PacketStream
  readonly #host: DeviceHost
  #caller: Caller | null = null
  #clientId = ''
  #will: OutgoingRecord | null = null
  #wantsReasons = true
  #isAccepted = false
  #isEnded = false
  /** MQTT requires acknowledgements in the order of their messages. */
  readonly #responses = new Mutex()

  constructor(wire: PacketStream, host: DeviceHost) {
    this.#wire = wire
    this.#host = host
  }

  /** Resolves when the connection has ended, and Kafka has responded to its messages. `address` is the device's. */
  async run(address: string): Promise<void> {
    let refusal: MqttError | null = null
    try {
      const connect = await this.#withTimeout(CONNECT_TIMEOUT_MS, this.#readConnect())
      const { unacknowledged, partialPackets } = await this.#accept(connect, address)
      const budgets = { unacknowledged: new ByteSemaphore(MAX_DEVICE_UNACKED_BYTES, unacknowledged), partialPackets }
      const keepAliveTimeoutMs = (connect.keepalive ?? 0) * 1500
      for (let count = 1; !this.#isEnded && (await this.#handleNextPacket(budgets, keepAliveTimeoutMs)); count++) {
        if (count % PACKETS_PER_YIELD === 0) await new Promise<void>((resolve) => this.#host.clock.defer(resolve))
      }
    } catch (error) {
      if (!(error instanceof ConnectionClosedError)) refusal = toMqttError(error)
    }
    await drained(this.#responses)
    this.end(refusal)
    await drained(this.#responses)
    this.#caller?.onEnd.delete(this.#onCallerEnd)
    this.#caller?.release()
  }

  /** Sends the reason if the MQTT version supports that, and produces the will. Idempotent. */
  end(refusal: MqttError | null): void {
    if (this.#isEnded) return
    this.#isEnded = true
    if (refusal !== null) this.#sendReason(refusal)
    this.#wire.close()
    if (this.#will === null || refusal?.reason === ReasonCode.stopping) return
    const written = this.#write(this.#will).then((failure) =>
      this.#log('failed to publish an MQTT will message', failure),
    )
    void this.#responses.runExclusive(() => written)
  }

  readonly #onCallerEnd = (reason: Error): void => this.end(toMqttError(reason))

  async #readConnect(): Promise<IConnectPacket> {
    const size = await this.#wire.nextSize()
    const packet = size > MAX_CONNECT_BYTES ? null : await this.#wire.packet(size)
    if (packet?.cmd !== 'connect') throw new ConnectionClosedError()
    this.#wire.version = packet.protocolVersion ?? 4
    return packet
  }

  /** Logs in, and resolves to the budgets of the user. */
  async #accept(connect: IConnectPacket, address: string): Promise<ByteLimits> {
    const { clientId, username: name, password = '', will, properties = {} } = connect
    this.#wantsReasons =
      properties.requestProblemInformation !== false && (properties.maximumPacketSize ?? 1024) >= 1024
    if (properties.authenticationMethod !== undefined) {
      throw new MqttError(
        ReasonCode.badAuthenticationMethod,
        'Enhanced authentication is not supported. Log in with a username and password',
      )
    }
    if (clientId === '' && connect.clean !== true && this.#wire.version !== 5) {
      throw new MqttError(ReasonCode.badClientId, 'A persistent MQTT session requires a client id')
    }
    this.#clientId = clientId === '' ? randomUUID() : clientId
    const credentials = name === undefined ? null : { name, password: password.toString() }
    const caller = await this.#host.authenticator.logIn(credentials, address).catch((error: unknown) => {
      const { status, message } = gatewayError(error)
      throw new MqttError(status === 401 ? ReasonCode.badLogin : ReasonCode.busy, message)
    })
    this.#caller = caller
    caller.onEnd.add(this.#onCallerEnd)
    const willRecord = will === undefined ? null : await this.#toRecord(will)
    if (this.#isEnded) throw new ConnectionClosedError()
    const budgets = this.#host.enter(this, caller, this.#clientId)
    this.#will = willRecord
    this.#isAccepted = true
    const limits = { maximumQoS: 1, maximumPacketSize: this.#host.maxPacketBytes, sessionExpiryInterval: 0 }
    const assigned = clientId === '' && { assignedClientIdentifier: this.#clientId }
    const codes = { returnCode: 0, reasonCode: 0 }
    this.#wire.send({ cmd: 'connack', sessionPresent: false, ...codes, properties: { ...limits, ...assigned } })
    return budgets
  }

  /** Handles one packet, and waits while the byte limits are exhausted. Resolves to false after DISCONNECT. */
  async #handleNextPacket(
    { unacknowledged, partialPackets }: ByteLimits,
    keepAliveTimeoutMs: number,
  ): Promise<boolean> {
    const { maxPacketBytes } = this.#host
    const size = await this.#withTimeout(keepAliveTimeoutMs, this.#wire.nextSize())
    if (size > maxPacketBytes) {
      throw new MqttError(ReasonCode.tooLarge, `The packet exceeds the limit of ${maxPacketBytes} bytes`)
    }
    const isLarge = size > SMALL_PACKET_BYTES
    if (isLarge) await partialPackets.acquire(size)
    let packet: Packet
    try {
      packet = await this.#withTimeout(PACKET_TIMEOUT_MS, this.#wire.packet(size))
      // A ping must not wait for the messages of others.
      if (packet.cmd !== 'publish') return this.#respond(packet)
      await unacknowledged.acquire(size + MESSAGE_OVERHEAD_BYTES)
    } finally {
      if (isLarge) partialPackets.release(size)
    }
    try {
      await this.#publish(packet)
      return true
    } finally {
      void this.#responses.runExclusive(() => unacknowledged.release(size + MESSAGE_OVERHEAD_BYTES))
    }
  }

  #respond(packet: Packet): boolean {
    const { messageId = 0 } = packet
    if (packet.cmd === 'disconnect') {
      // Any other reason code triggers the will.
      if ((packet.reasonCode ?? 0) === 0) this.#will = null
      return false
    }
    if (packet.cmd === 'pingreq') {
      this.#wire.send({ cmd: 'pingresp' })
    } else if (packet.cmd === 'subscribe') {
      const granted = packet.subscriptions.map(() => (this.#wire.version === 5 ? ReasonCode.notPossible : 0x80))
      const properties = this.#reasonOf('This gateway does not support subscriptions. Consume the messages from Kafka')
      this.#wire.send({ cmd: 'suback', messageId, granted, properties })
    } else if (packet.cmd === 'unsubscribe') {
      this.#wire.send({
        cmd: 'unsuback',
        messageId,
        granted: packet.unsubscriptions.map(() => ReasonCode.noSubscription),
      })
    } else {
      throw new MqttError(ReasonCode.protocolError, `Unexpected ${packet.cmd} packet`)
    }
    return true
  }

  /** Resolves once the message is queued in the producer, which preserves the order. */
  async #publish(packet: IPublishPacket): Promise<void> {
    const { qos, messageId = 0 } = packet
    if (qos === 2) {
      throw new MqttError(ReasonCode.badQos, 'QoS 2 is not supported: the gateway does not persist sessions. Use QoS 1')
    }
    if (packet.properties?.topicAlias !== undefined) {
      throw new MqttError(ReasonCode.badAlias, 'Topic aliases are not supported')
    }
    if (qos === 1 && messageId === 0) throw new MqttError(ReasonCode.protocolError, 'QoS 1 requires a packet id')
    // A PUBACK makes the device discard the message, so it is sent only for non-retriable errors.
    const getsPuback = ({ reason }: MqttError): boolean =>
      qos === 1 && this.#wire.version === 5 && reason !== ReasonCode.busy
    const outgoing = await this.#toRecord(packet).catch(toMqttError)
    if (this.#isEnded) return
    if (outgoing instanceof MqttError && !getsPuback(outgoing)) throw outgoing
    const written = outgoing instanceof MqttError ? outgoing : this.#write(outgoing)
    void this.#responses.runExclusive(async () => {
      const failure = await written
      if (failure !== null && !getsPuback(failure)) {
        this.end(failure)
      } else if (qos === 1) {
        const refused = failure !== null && { properties: this.#reasonOf(failure.message) }
        this.#wire.send({ cmd: 'puback', messageId, reasonCode: failure?.reason ?? 0, ...refused })
      }
    })
  }

  /** The topic must exist. Otherwise every typo in a device would create one. */
  async #toRecord(message: Message): Promise<OutgoingRecord> {
    const topic = this.#host.routes.topicOf(message.topic)
    const { kafka } = this.#caller!
    const { engine } = kafka
    requireUserTopic(topic, await kafka.admin().cluster.controlResources())
    if (engine.metadata.topic(topic) === null) await engine.topics([topic])
    return { topic, record: recordOf(message, this.#clientId) }
  }

  /** Resolves to null when Kafka acknowledges the record. */
  async #write({ topic, record }: OutgoingRecord): Promise<MqttError | null> {
    try {
      await this.#caller!.producer.send(topic, record)
      this.#host.written.mark(1)
      return null
    } catch (error) {
      return toMqttError(error)
    }
  }

  #sendReason(refusal: MqttError): void {
    const { reason: reasonCode, returnCode, message } = refusal
    const reasonFields = { reasonCode, properties: this.#reasonOf(message) }
    if (this.#wire.version === null) return
    if (!this.#isAccepted) this.#wire.send({ cmd: 'connack', sessionPresent: false, returnCode, ...reasonFields })
    else if (this.#wire.version === 5) this.#wire.send({ cmd: 'disconnect', ...reasonFields })
    // MQTT 3.1.1 cannot convey the reason, so log it.
    if (reasonCode !== ReasonCode.stopping) this.#log("closing an MQTT client's connection", refusal)
  }

  #reasonOf(message: string): { readonly reasonString?: string } {
    return this.#wantsReasons ? { reasonString: message.slice(0, MAX_REASON_LENGTH) } : {}
  }

  #log(message: string, refusal: MqttError | null): void {
    const details = { clientId: this.#clientId.slice(0, MAX_REASON_LENGTH), reason: refusal?.message }
    if (refusal !== null && this.#caller !== null) {
      this.#host.warnings.wrap(this.#caller.logger).log('warn', message, details)
    }
  }

  /** Ends the connection if a read takes longer than `ms`. 0: no limit. */
  async #withTimeout<T>(ms: number, read: Promise<T>): Promise<T> {
    const onTimeout = (): void =>
      this.end(new MqttError(ReasonCode.keepAlive, `Timed out after ${ms} ms waiting for a packet`))
    const timer = ms === 0 ? null : this.#host.clock.schedule(ms, onTimeout)
    try {
      return await read
    } finally {
      timer?.cancel()
    }
  }
}
