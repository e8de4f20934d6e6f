# Strongroom on a whole Debian, which can install the libraries that a PKCS#11 module needs.
ARG STRONGROOM
FROM ${STRONGROOM} AS strongroom

FROM debian:12-slim
ARG PACKAGES
# The vendor's .deb files, if there are any, are in the build context.
RUN --mount=type=bind,target=/context \
    apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates libstdc++6 wget ${PACKAGES} $(find /context -name '*.deb') \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --uid 10001 --user-group --home-dir /var/lib/strongroom strongroom \
 && install -d -o 10001 -g 10001 -m 0700 /var/lib/strongroom
COPY --from=strongroom /usr/bin/strongroom /usr/bin/strongroom
COPY --from=strongroom /usr/share/doc/strongroom /usr/share/doc/strongroom
USER 10001
ENV NODE_DISABLE_COMPILE_CACHE=1
VOLUME /var/lib/strongroom
HEALTHCHECK CMD ["wget", "-q", "-O", "/dev/null", "http://127.0.0.1:8202/livez"]
ENTRYPOINT ["strongroom"]
CMD ["server", "-c", "/etc/strongroom/node.yaml"]
