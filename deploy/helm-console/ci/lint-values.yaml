# The smallest values with which the chart renders, for `helm lint`.
clusters:
  example: { bootstrap.servers: "kafka:9092" }
existingSecret: console
usersKey: users
certificateKey: tls-combined.pem
