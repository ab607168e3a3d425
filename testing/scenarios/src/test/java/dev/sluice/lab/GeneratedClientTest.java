package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * OpenAPI Generator makes a Java client from the document that a daemon serves, and that client
 * drives the daemon. Java, because its integers overflow where the document is vague.
 */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Order(1)
@Tag("rest")
class GeneratedClientTest {
  /**
   * Filled by testing/scenarios/pom.xml. The generator's jar also has the JSON library of its
   * clients.
   */
  private static final Path TOOLS =
      Requirements.repository().resolve("testing/scenarios/target/openapi");

  private static final Path GENERATOR = TOOLS.resolve("openapi-generator-cli.jar");
  private static final String LIBRARIES =
      GENERATOR + ":" + TOOLS.resolve("javax.annotation-api.jar");
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  @Test
  void aGeneratedClientDrivesTheDaemon(Lab lab) throws IOException {
    Requirements.tool("curl", "curl");
    Assumptions.assumeTrue(Files.exists(GENERATOR), "needs the generator that ./dev test fetches");
    LabHost host = lab.host("director");
    LabHost _ = lab.segment("lan").join(host, "192.0.2.1/24");
    LabDirector director =
        LabDirector.sluice(
                host,
                Requirements.launcher(),
                "api {\n  listen 127.0.0.1:9180\n}\n"
                    + ConfigBlocks.instance(100, "0.2", "192.0.2.10/24")
                    + ConfigBlocks.service("192.0.2.10", "DR", "", "192.0.2.21", "192.0.2.22"))
            .start();
    Path folder = lab.folder("client");
    String document = folder.resolve("openapi.json").toString();
    String url = "http://127.0.0.1:9180/api/v1/openapi.json";
    Await.until(
        "the document",
        Lab.AWAIT_TIMEOUT,
        () -> host.run("curl", "-sf", "-o", document, url).status() == 0,
        director.process()::log);

    // It validates the document first.
    String _ =
        java(
            host,
            "generator",
            "-jar",
            GENERATOR.toString(),
            "generate",
            "--input-spec",
            document,
            "--output",
            folder.toString(),
            "--generator-name",
            "java",
            "--library",
            "native",
            "--additional-properties",
            "openApiNullable=false,sourceFolder=src",
            "--global-property",
            "apis,models,supportingFiles,apiDocs=false,apiTests=false,modelDocs=false,modelTests=false");
    Path program = folder.resolve("src/Drive.java");
    try (InputStream source = getClass().getResourceAsStream("Drive.java.txt")) {
      long _ = Files.copy(Objects.requireNonNull(source), program);
    }
    director.awaitMaster("web", "192.0.2.10");
    String token = director.runCommand("token", "make", "client", "--admin").orThrow().strip();

    assertThat(java(host, "client", "-cp", LIBRARIES, program.toString(), token).lines())
        .containsSubsequence(
            "without a token: 401",
            "role: admin",
            "overrides after a dry run: 0",
            "override: drain",
            "stale change: 412",
            "stale reload: 412",
            "stale rollback: 412",
            "stale switchover: 412",
            "switchover: possible",
            "reload: in_force",
            "64-bit event numbers: true",
            "64-bit editions: true",
            "servers: 2",
            "services: 1",
            "places: 1",
            "metrics: true");
    assertThat(director.isMaster("web", "192.0.2.10")).isTrue();
  }

  /** Runs a JVM on the director to its successful end; returns its output. */
  private static String java(LabHost host, String name, String... arguments) {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    command.addAll(List.of(arguments));
    LabProcess process = host.start(name, command);
    Await.until(name + " to end", TIMEOUT, () -> !process.alive(), process::log);
    assertThat(process.exitStatus()).as(process::log).isZero();
    return process.log();
  }
}
