# Builds ring-daemon from its sources. In the top folder of a clone: docker build -f ring-daemon/Dockerfile -t ring-daemon .
FROM maven:3.10-eclipse-temurin-25 AS build
WORKDIR /src
COPY . .
RUN mvn -B -q -Dmaven.test.skip package \
 && mkdir -p dist/bin dist/lib \
 && cp ring-daemon/src/package/ring-daemon dist/bin/ \
 && cp ring-daemon/src/package/*.sh ring-daemon/target/ring-daemon-*.jar ring-daemon/target/lib/*.jar dist/lib/ \
 && rm -f dist/lib/*-tests.jar \
 && chmod +x dist/bin/ring-daemon

FROM eclipse-temurin:25-jre
COPY --from=build /src/dist /opt/ring-daemon
ENV PATH=/opt/ring-daemon/bin:$PATH
# The first command makes the archive of classes, with which containers start faster.
RUN ring-daemon version && install -d -o 65532 -g 65532 /var/lib/ring-daemon
USER 65532:65532
WORKDIR /var/lib/ring-daemon
EXPOSE 7946 7980
ENTRYPOINT ["ring-daemon"]
CMD ["run"]
