#!/usr/bin/env bash
# install.sh PACKAGE: installs the tarball of `npm run build` and the files of the image. Only for the Dockerfile.
set -euo pipefail

tools=(
  acls broker-api-versions cluster configs console-consumer console-producer consumer-groups get-offsets
  metadata-quorum reassign-partitions server-start storage topics
)
data=(/var/lib/kafka/data /bitnami/kafka/data /bitnami/kafka)

mkdir -p "${data[@]}" /etc/kafka/secrets /mnt/shared/config /opt/kafka/config/kraft /opt/bitnami/kafka/config
cp -R "$(dirname "$0")/files/." /
# The SQL server needs lmdb to keep its state on disk.
npm install --global --prefix /opt/ottla --no-audit --no-fund --loglevel=error "$1" lmdb@3.5.12
for tool in "${tools[@]}"; do
  for link in {/opt/kafka/bin,/usr/bin}/"kafka-$tool.sh" "/usr/bin/kafka-$tool"; do
    ln -s /opt/kafka/bin/kafka-tool "$link"
  done
done

# Apache Kafka's sample configurations, for kafka-server-start: 3.x has a static quorum, and 4.x a dynamic one.
ottla container configure
sed -i 's|^log.dirs=.*|log.dirs=/tmp/kraft-combined-logs|' /opt/kafka/config/server.properties
chmod 644 /opt/kafka/config/server.properties
sed 1d /opt/kafka/config/server.properties >/opt/kafka/config/kraft/server.properties
sed -i 's/quorum.voters=1@/quorum.bootstrap.servers=/' /opt/kafka/config/server.properties
# The launch script and kafka-server-start look for this line.
sed -i '1a # Unconfigured sample' /opt/kafka/config/server.properties

# Apache's image works in /, so commands use ./opt/kafka. Confluent's works in a writable home directory.
ln -s /opt ~appuser/opt
chmod 755 ~appuser
ln -s /opt/bitnami/scripts/kafka/entrypoint.sh /__cacert_entrypoint.sh

# The scripts live outside /etc/kafka, because set-ups for Confluent's image mount volumes over it.
ln -s /etc/confluent/docker /etc/kafka/docker
ln -s /opt/kafka/config/server.properties /etc/kafka/kafka.properties
ln -s cub /usr/bin/ub

ln -s /opt/kafka/bin /opt/bitnami/kafka/bin
ln -s /etc/confluent/docker/run /opt/bitnami/scripts/kafka/run.sh
ln -s /etc/confluent/docker/configure /opt/bitnami/scripts/kafka/setup.sh
ln -s /opt/bitnami/scripts/kafka/{entrypoint,run}.sh /

# OpenShift assigns an arbitrary user in group 0.
chown -R appuser:0 /etc/{kafka,confluent} /mnt/shared /opt/{kafka,bitnami} /var/lib/kafka /bitnami
chmod g+w /opt/kafka/config
# A new volume inherits this mode, so that any user can format it.
chmod 1777 "${data[@]}"
