# The container image of Ottla. It takes the place of apache/kafka, confluentinc/cp-kafka and bitnami/kafka.
#   npm run build && docker build --file deploy/image/Dockerfile --tag ottla .
FROM node:26-bookworm-slim

# Health checks and init containers written for those images call these programs.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends curl net-tools netcat-openbsd procps \
    && rm -rf /var/lib/apt/lists/*

RUN groupmod --new-name appuser node \
    && usermod --login appuser --home /home/appuser --move-home --shell /bin/bash node

COPY dist/ottla-[0-9]*.tgz /tmp/package/
COPY deploy/image /tmp/image
RUN /tmp/image/install.sh /tmp/package/ottla-*.tgz && rm -rf /tmp/package /tmp/image /root/.npm

# Kubernetes can verify runAsNonRoot only for a numeric user.
USER 1000
WORKDIR /home/appuser
# Kafka's clients, and the metrics.
EXPOSE 9092 8080
# As in Apache's and Confluent's images. Compose hands their anonymous volumes on only if the new image declares them.
VOLUME ["/etc/kafka/secrets", "/var/lib/kafka/data", "/mnt/shared/config"]
# `ottla console --certificate` serves HTTPS on the same port, with a certificate for its public name.
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s \
    CMD ["node", "-e", "process.env.NODE_TLS_REJECT_UNAUTHORIZED = 0; const get = (scheme) => fetch(scheme + '://127.0.0.1:8080/readyz'); get('http').catch(() => get('https')).then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))"]
CMD ["/etc/confluent/docker/run"]
