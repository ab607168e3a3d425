package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.reference.KeywordArticle;
import dev.sluice.config.reference.KeywordReference;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Every example of the keyword reference uses its keyword, and parses without any diagnostic. An
 * example that is part of a block is completed to a file, both with and without a cluster block.
 */
final class KeywordExamplesTest {
  private static final String PEER =
      "connection_sync {\nkey /etc/sluice/sync.key\npeer 192.0.2.12\n}";
  private static final String SERVER = "real_server 192.0.2.%d 80 {\nTCP_CHECK { }\n}";

  /** The header of a block, and the statements without which the block would be incomplete. */
  private record Block(String header, List<String> statements) {
    Block(String header, String... statements) {
      this(header, List.of(statements));
    }
  }

  private static final Map<String, Block> BLOCKS =
      Map.ofEntries(
          Map.entry("global_defs", new Block("", "script_user root", "enable_script_security")),
          Map.entry("cluster", new Block("", "director lb1 192.0.2.11", "director lb2 192.0.2.12")),
          Map.entry("vrrp_script", new Block("app", "script /usr/local/bin/check-app")),
          Map.entry("vrrp_track_program", new Block("nginx", "port 80")),
          Map.entry("vrrp_sync_group", new Block("both")),
          Map.entry(
              "vrrp_instance",
              new Block(
                  "web",
                  "interface eth0",
                  "virtual_router_id 51",
                  "priority 150",
                  "virtual_ipaddress {\n192.0.2.10/24\n}")),
          Map.entry("authentication", new Block("", "auth_type PASS", "auth_pass s3cret")),
          Map.entry(
              "virtual_server",
              new Block(
                  "192.0.2.10 80",
                  "protocol TCP",
                  "lb_algo wlc",
                  "lb_kind DR",
                  Stream.of(31, 32, 33, 34)
                      .map(SERVER::formatted)
                      .collect(Collectors.joining("\n")))),
          Map.entry("real_server", new Block("192.0.2.21 80", "TCP_CHECK { }")),
          Map.entry("HTTP_GET", new Block("", "url {\npath /\n}")),
          Map.entry("SSL_GET", new Block("", "url {\npath /\n}")),
          Map.entry("url", new Block("", "path /")),
          Map.entry("MISC_CHECK", new Block("", "misc_path /usr/local/bin/check-app")),
          Map.entry(
              "connection_sync", new Block("", "key /etc/sluice/sync.key", "peer 192.0.2.12")),
          Map.entry("announce", new Block("", "virtual_ipaddress {\n198.51.100.10\n}")),
          Map.entry(
              "floating_address",
              new Block("192.0.2.10", "provider hetzner", "token_file /etc/sluice/provider.token")),
          Map.entry(
              "kubernetes",
              new Block(
                  "",
                  "kubeconfig /etc/sluice/kubeconfig",
                  "carried_by web",
                  "pool a 192.0.2.100-192.0.2.199")),
          Map.entry("api", new Block("", "listen 127.0.0.1:9180")));

  @TestFactory
  Stream<DynamicTest> examples() {
    List<KeywordArticle> articles =
        KeywordReference.load().articles().stream().filter(a -> a.example() != null).toList();
    assertThat(articles).hasSizeGreaterThan(100);
    return articles.stream()
        .map(a ->
            DynamicTest.dynamicTest(
                a.entry().blockPath() + " > " + a.entry().keyword(), () -> verify(a)));
  }

  @Test
  void theLinesOfThePreprocessorAreExplainedUnderTheirUsualNames() {
    var reference = KeywordReference.load();
    Map.of(
            "include", "include PATTERN",
            "includew", "include PATTERN",
            "variables", "$NAME=VALUE",
            "${_ENV}", "$NAME=VALUE",
            "~SEQ", "~SEQ(NAME",
            "SEQx", "~SEQ(NAME",
            "~LST", "~LST(NAME")
        .forEach(
            (word, usage) -> assertThat(reference.explain(word).orElseThrow()).startsWith(usage));
  }

  @Test
  void aFaultyExampleWouldBeFound() {
    assertThat(diagnostics(complete(List.of("virtual_server"), "delay_lop 5\n", true)))
        .anyMatch(text -> text.contains("delay_lop"));
  }

  private static void verify(KeywordArticle article) {
    String example = article.example().text();
    assertThat(example)
        .containsPattern("(?m)^ *(@\\w+ )?" + Pattern.quote(article.entry().keyword()) + "\\b");
    List<String> files =
        article.example().isFile()
            ? List.of(example)
            : List.of(
                complete(article.entry().path(), example, true),
                complete(article.entry().path(), example, false));
    for (String file : files) {
      assertThat(diagnostics(file))
          .as(article.entry().keyword() + " in " + file.replace('\n', ' '))
          .isEmpty();
    }
  }

  /** Puts lines into their blocks, and adds the top-level blocks that they depend on. */
  private static String complete(List<String> path, String lines, boolean inCluster) {
    String text = lines;
    for (String name : path.reversed()) {
      text = block(name, text);
    }
    String top = path.getFirst();
    var file = new StringBuilder();
    if (!top.equals("cluster") && inCluster) {
      file.append(block("cluster", ""));
    } else if (!top.equals("cluster") && !top.equals("connection_sync")) {
      file.append(PEER).append('\n');
    }
    file.append(top.equals("global_defs") ? "" : block("global_defs", ""));
    file.append(lines.contains("track_program") ? block("vrrp_track_program", "") : "");
    file.append(text);
    String instanceLines =
        switch (top) {
          case "vrrp_script" -> "track_script {\napp\n}\n";
          case "vrrp_track_program" -> "track_program {\nnginx\n}\n";
          case "floating_address" -> "unicast_src_ip 192.0.2.11\nunicast_peer {\n192.0.2.12\n}\n";
          default -> "";
        };
    file.append(top.equals("vrrp_instance") ? "" : block("vrrp_instance", instanceLines));
    if (top.equals("vrrp_sync_group")) {
      file.append(
          block("vrrp_instance", "virtual_router_id 52\nvirtual_ipaddress {\n192.0.2.9/24\n}\n")
              .replace("web", "inside"));
    }
    if (top.equals("announce")) {
      file.append(
          block("virtual_server", "lb_algo maglev\n").replace("192.0.2.10", "198.51.100.10"));
      file.append(block("lvs_settings", "sloppy_tcp 1\nschedule_icmp 1\n"));
    }
    return file.toString();
  }

  /** Returns a block with these lines, and with those of its statements that the lines lack. */
  private static String block(String name, String lines) {
    Block block = BLOCKS.getOrDefault(name, new Block(""));
    List<String> written = lines.lines().map(line -> line.split(" ", 2)[0]).toList();
    List<String> parts = new ArrayList<>(List.of(name + " " + block.header() + " {"));
    block.statements().stream()
        .filter(s -> !written.contains(s.split(" ", 2)[0]))
        .forEach(parts::add);
    parts.add(lines + "}\n");
    return String.join("\n", parts);
  }

  private static List<String> diagnostics(String file) {
    var machine =
        new FakeEnvironment() {
          @Override
          public FileSecurityFacts file(Path path) {
            return FileSecurityFacts.safeExecutable();
          }
        };
    machine.configId = "lb1";
    machine.addresses.put("eth0", List.of(InetAddress.ofLiteral("192.0.2.11")));
    return ConfigLoader.parse("example.conf", file, machine).diagnostics().stream()
        .filter(d -> !d.code().equals("include-no-match")) // The example's files do not exist.
        .map(d -> d.code() + ": " + d.message())
        .toList();
  }
}
