package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A command does what was written, or nothing; and a name is never more than text. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class StrictCommandsTest {
  private static final String NAME = "web\u001b[2J\u009b";
  private static final String BASE =
      "api {\n  listen 127.0.0.1:9180\n}\n"
          + ConfigBlocks.instance(100, "0.2", "192.0.2.10/24").replace("web", NAME)
          + ConfigBlocks.service("192.0.2.10", "DR", "", "192.0.2.21");
  private static final String MORE = ConfigBlocks.service("192.0.2.11", "DR", "", "192.0.2.21");

  @Test
  void faultyCommandsAndDryRunsChangeNothing(Lab lab) throws IOException {
    Requirements.tool("curl", "curl");
    LabHost host = lab.host("director");
    LabHost _ = lab.segment("lan").join(host, "192.0.2.1/24");
    LabDirector director = LabDirector.sluice(host, Requirements.launcher(), BASE).start();
    director.awaitMaster(NAME, "192.0.2.10");
    var http =
        new Http(host, director.runCommand("token", "make", "t", "--admin").orThrow().strip());
    Await.until(
        "HTTP",
        Lab.AWAIT_TIMEOUT,
        () -> http.post("reload?dry_run", "").endsWith("200"),
        director.process()::log);

    faultyChangesAreRefused(director, http);
    dryRunsChangeNothing(director, http);
    namesStayText(director);
  }

  private static void faultyChangesAreRefused(LabDirector director, Http http) throws IOException {
    String remove = changes("'operation':'remove','service':'192.0.2.10','server':'192.0.2.21'");
    assertThat(http.post("changes", remove)).contains("did you mean 'real'?").endsWith("400");
    assertThat(socket(director, "{'verb':'change-services','services':" + remove + "}"))
        .contains("did you mean 'real'?");
    assertThat(http.post("changes", "[".repeat(20_000))).contains("levels deep").endsWith("400");
    for (String address : List.of("0.0.0.0", "224.0.0.18", "11")) {
      String add = changes("'operation':'add','service':'192.0.2.10','real':'" + address + "'");
      assertThat(http.post("changes", add)).contains(address).endsWith("409");
    }
    assertThat(http.post("switchover", "{'instance':'wbe'}")).contains("'wbe'").endsWith("409");
    assertThat(socket(director, "{'verb':'stop','network':'net:[1]'}")).contains("namespace");
    assertThat(director.runCommand("reset", "all", "--service", "192.0.2.10").status())
        .isEqualTo(2);
    assertThat(generation(director)).isEqualTo("1");
  }

  private static void dryRunsChangeNothing(LabDirector director, Http http) throws IOException {
    director.configure(BASE + MORE);
    assertThat(http.post("reload?dry_run=1", "")).contains("possible", "192.0.2.11:80/tcp added");
    assertThat(socket(director, "{'verb':'reload','generation':7}")).has(phrases("is 1, not 7"));
    assertThat(generation(director)).isEqualTo("1");
    assertThat(socket(director, "{'verb':'reload','generation':1}")).contains("in_force");

    // The previous file is stored in the background.
    Await.until(
        "a rollback to be possible",
        Lab.AWAIT_TIMEOUT,
        () -> http.post("rollback?dry_run=1", "").contains("192.0.2.11:80/tcp removed"),
        () -> http.post("rollback?dry_run=1", ""));
    assertThat(Files.readString(director.configurationFile())).contains("192.0.2.11");
    assertThat(generation(director)).isEqualTo("2");

    director.configure("api {\n  listen 127.0.0.1:9180\n}\n");
    assertThat(http.post("reload?force=false", "")).endsWith("409");
    assertThat(http.post("reload?dry_run", "")).endsWith("409");
    assertThat(http.post("reload?force&dry_run", "")).endsWith("200");
    assertThat(generation(director)).isEqualTo("2");
  }

  private static void namesStayText(LabDirector director) throws IOException {
    String set =
        "{'by':'ann\\nFORGED','changes':[{'operation':'set','real':'192.0.2.21','weight':2}]}";
    assertThat(socket(director, "{'verb':'change-services','services':" + set + "}"))
        .has(phrases("has weight 2"));
    director.process().awaitLog("ann?FORGED", Lab.AWAIT_TIMEOUT);
    for (String line :
        List.of("status", "status --json", "why vip 192.0.2.10", "metrics", "switchover x")) {
      ExternalCommand.Result result = director.runCommand(line.split(" ", -1));
      assertThat(result.out() + result.err())
          .as(line)
          .contains("[2J")
          .doesNotContain("\u001b", "\u009b");
    }
    assertThat(director.host().exec("curl", "-s", "http://127.0.0.1:9180/metrics?exporter_names"))
        .contains("\"web\\\\u001b[2J\\\\u009b\"")
        .doesNotContain("\u001b", "\u009b");
  }

  private static String generation(LabDirector director) {
    return String.valueOf(director.query("status").get("generation").number());
  }

  private static String changes(String fields) {
    return "{'changes':[{" + fields + "}]}";
  }

  /** Sends JSON that is written with single quotes. */
  private static String socket(LabDirector director, String json) throws IOException {
    var address = UnixDomainSocketAddress.of(director.runtimeDirectory().resolve("control.sock"));
    try (var channel = SocketChannel.open(address)) {
      channel.write(
          ByteBuffer.wrap((json.replace('\'', '"') + "\n").getBytes(StandardCharsets.UTF_8)));
      return String.valueOf(
          new BufferedReader(Channels.newReader(channel, StandardCharsets.UTF_8)).readLine());
    }
  }

  private record Http(LabHost host, String token) {
    /** The body of the answer, followed by its status. */
    String post(String route, String json) {
      return host.run(
              "curl",
              "-s",
              "-m",
              "60",
              "-w",
              "%{http_code}",
              "-H",
              "Authorization: Bearer " + token,
              "-d",
              json.replace('\'', '"'),
              "http://127.0.0.1:9180/api/v1/" + route)
          .out();
    }
  }
}
