// dd-trace replaces the export of this file. New Relic rewrites the constructor of the class named `Client` in it.
const { Kafka } = require('../client.js')
const createConsumer = require('./consumer/index.js')
const createProducer = require('./producer/index.js')

// New Relic finds this property by the description of its symbol.
const CREATE_CLUSTER = Symbol('private:Kafka:createCluster')

module.exports = class Client extends Kafka {
  constructor(config) {
    super(config)
    this[CREATE_CLUSTER] = (client) => Kafka.clusterOf(client)
  }

  producer(config) {
    const producer = super.producer(config)
    return createProducer({ producer, cluster: this[CREATE_CLUSTER](producer) })
  }

  consumer(config) {
    const consumer = super.consumer(config)
    return createConsumer({ consumer, cluster: this[CREATE_CLUSTER](consumer) })
  }
}
