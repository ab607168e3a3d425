package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A director that is asked by HTTP, as its users do: with curl, from here and from outside. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class HttpTest {
  private static final String HERE = "http://127.0.0.1:9180";
  private static final String ADDRESS = "192.0.2.1";

  @BeforeAll
  static void tools() {
    Requirements.tool("curl", "curl");
    Requirements.tool("openssl", "openssl");
  }

  private static LabDirector director(Lab lab, String configuration) {
    LabHost host = lab.host("director");
    LabHost _ = lab.segment("lan").join(host, ADDRESS + "/24");
    return LabDirector.sluice(host, Requirements.launcher(), configuration);
  }

  /** Body and status, as {@code …200}. */
  private static String ask(LabDirector director, String... words) {
    var command = new ArrayList<>(List.of("curl", "-sS", "-m", "30", "-w", "%{http_code}"));
    command.addAll(List.of(words));
    ExternalCommand.Result result = director.host().run(command.toArray(String[]::new));
    return result.status() == 0 ? result.out() : result.err();
  }

  private static void await(LabDirector director, String end, String... words) {
    Await.until(
        String.join(" ", words) + " to answer " + end,
        Lab.AWAIT_TIMEOUT,
        () -> ask(director, words).endsWith(end),
        () -> ask(director, words) + "\n" + director.process().log());
  }

  private static LenientJson json(LabDirector director, String token, String path) {
    String answer = ask(director, "-H", "Authorization: Bearer " + token, HERE + path);
    assertThat(answer).as(path).endsWith("200");
    return LenientJson.parse(answer.substring(0, answer.length() - 3));
  }

  /** Posts one change: its operation and further fields, with single quotes. */
  private static String change(LabDirector director, String token, String fields) {
    String body = ("{'changes':[{'operation':" + fields + "}]}").replace('\'', '"');
    return ask(
        director, "-H", "Authorization: Bearer " + token, "-d", body, HERE + "/api/v1/changes");
  }

  @Test
  void answersAreAsDescribed(Lab lab) {
    LabDirector director =
        director(
                lab,
                "api {\n  listen 127.0.0.1:9180\n}\n"
                    + ConfigBlocks.instance(100, "0.2", "192.0.2.10/24")
                    + ConfigBlocks.service("192.0.2.10", "DR", "TCP_CHECK {\n}", "192.0.2.1"))
            .start();
    // A backup, or one without a server, is no place for clients.
    await(director, "503", HERE + "/healthz");
    director.awaitMaster("web", "192.0.2.10");
    director.awaitReal("192.0.2.1", "down");
    assertThat(ask(director, HERE + "/healthz"))
        .isEqualTo("{\"error\":\"no service that clients reach here is up\"}\n503");

    String token = director.runCommand("token", "make", "test").orThrow().strip();
    String _ = director.runCommand("drain", "real", "192.0.2.1").orThrow();
    String admin = director.runCommand("token", "make", "admin", "--admin").orThrow().strip();
    String block =
        "'block','network':'198.51.100.0/24','service':'192.0.2.10','deadline_seconds':600";
    assertThat(change(director, token, block)).endsWith("403");
    assertThat(change(director, admin, block + ",'real':'192.0.2.1'")).endsWith("400");
    assertThat(change(director, admin, "'block','network':'0.0.0.0/0'")).endsWith("409");
    assertThat(change(director, admin, block)).endsWith("200");
    var schema = new Schema(json(director, token, "/api/v1/openapi.json"));
    for (String[] path :
        new String[][] {
          {"/api/v1/status", "/api/v1/status"},
          {"/api/v1/overview", "/api/v1/overview"},
          {"/api/v1/history", "/api/v1/history"},
          {"/api/v1/diff", "/api/v1/diff"},
          {"/api/v1/services", "/api/v1/services?state=down"},
          {"/api/v1/services/{name}", "/api/v1/services/192.0.2.10:80/tcp"},
          {"/api/v1/why/{kind}/{name}", "/api/v1/why/instance/web"},
          {"/api/v1/why/{kind}/{name}", "/api/v1/why/service/192.0.2.10"},
          {"/api/v1/why/{kind}/{name}", "/api/v1/why/real/192.0.2.1"},
          {"/api/v1/connections", "/api/v1/connections"},
          {"/api/v1/blocks", "/api/v1/blocks"},
          {"/api/v1/which", "/api/v1/which?client=198.51.100.7&service=192.0.2.10:80"},
          {"/api/v1/events", "/api/v1/events?since=0"},
          {"/api/v1/trace", "/api/v1/trace?seconds=0"}
        }) {
      assertThat(schema.faults(path[0], json(director, token, path[1]))).as(path[1]).isEmpty();
    }
    assertThat(json(director, token, "/api/v1/services").get("services").items()).hasSize(1);
    assertThat(json(director, token, "/api/v1/blocks").get("blocks").items())
        .map(one -> one.get("network").text() + " " + one.get("by").text())
        .containsExactly("198.51.100.0/24 token admin");
    assertThat(change(director, admin, "'unblock','network':'198.51.100.0/24'")).endsWith("200");
    assertThat(json(director, token, "/api/v1/blocks").get("blocks").items()).isEmpty();

    assertThat(ask(director, "-H", "Authorization: Bearer " + token, HERE + "/api/v1/which"))
        .endsWith("400");

    assertThat(director.runCommand("token", "withdraw", "test").status()).isZero();
    assertThat(ask(director, "-H", "Authorization: Bearer " + token, HERE + "/api/v1/connections"))
        .endsWith("401");
  }

  @Test
  void aRenewedCertificateIsShownAndAReloadMovesThePort(Lab lab) throws IOException {
    Path folder = lab.folder("live");
    certificate(folder, "first", "rsa:2048");
    String block =
        """
        api {
          listen %s:9443
          certificate %s/fullchain.pem
          key %s/privkey.pem
          name director.example.com
        }
        """
            .formatted(ADDRESS, folder, folder);
    LabDirector director = director(lab, block).start();
    String url = "https://" + ADDRESS + ":9443/healthz";
    String[] trusting = {"--cacert", folder.resolve("fullchain.pem").toString(), url};
    await(director, "200", trusting);
    assertThat(ask(director, "-k", "https://" + ADDRESS + ":9443/metrics")).endsWith("401");

    certificate(folder, "second", "ec");
    // The new one is trusted now, and the old one is not.
    await(director, "200", trusting);

    Files.writeString(folder.resolve("fullchain.pem"), "no certificate");
    Await.until(
        "the broken file to be reported",
        Lab.AWAIT_TIMEOUT,
        () -> director.runCommand("status").out().contains("the previous certificate stays in use"),
        director.process()::log);
    assertThat(ask(director, "-k", url)).endsWith("200");

    director.configure("api {\n  listen " + ADDRESS + ":9180\n  plain\n}\n");
    director.reload();
    await(director, "200", "http://" + ADDRESS + ":9180/metrics");
    assertThat(ask(director, "http://" + ADDRESS + ":9180/api/v1/status")).endsWith("403");
    lab.await("the old port to close", () -> ask(director, "-k", url).contains("connect"));
  }

  /** Makes new files with a certificate of their own, and puts them in place as certbot does. */
  private static void certificate(Path folder, String name, String key) throws IOException {
    var command =
        new ArrayList<>(
            List.of("openssl", "req", "-x509", "-nodes", "-days", "30", "-newkey", key));
    if (key.equals("ec")) {
      command.addAll(List.of("-pkeyopt", "ec_paramgen_curve:prime256v1"));
    }
    command.addAll(
        List.of(
            "-subj",
            "/CN=" + name,
            "-addext",
            "subjectAltName=IP:" + ADDRESS,
            "-out",
            folder.resolve(name + ".pem").toString(),
            "-keyout",
            folder.resolve(name + ".key").toString()));
    String _ = ExternalCommand.run(command).orThrow();
    for (String[] file : new String[][] {{".pem", "fullchain.pem"}, {".key", "privkey.pem"}}) {
      Path link = folder.resolve(file[1] + ".new");
      Path _ = Files.createSymbolicLink(link, folder.resolve(name + file[0]));
      Path _ = Files.move(link, folder.resolve(file[1]), StandardCopyOption.REPLACE_EXISTING);
    }
  }
}
