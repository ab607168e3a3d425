package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.VirtualServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A reload that reads only changed services gives what a first reading gives. */
final class UnchangedServicesTest {
  private static final String SERVICES =
      """
      virtual_server 10.0.0.1 80 {
        lb_algo wrr
        lb_kind NAT
        protocol TCP
        real_server 10.0.1.1 80 {
          weight 2
          HTTP_GET {
            url {
              path /health
              status_code 200
            }
            connect_timeout 3
          }
        }
        real_server 10.0.1.2 80 {
          weight 2
          HTTP_GET {
            url {
              path /health
              status_code 200
            }
            connect_timeout 3
          }
        }
      }
      virtual_server 10.0.0.2 80 {
        lb_algo wrr
        lb_kind NAT
        protocol TCP
        real_server 10.0.1.1 80 {
          weight 1
        }
      }
      """;

  @TempDir private Path folder;

  /** The file is changed a line or two at a time, as people do, and read again each time. */
  @Test
  void aSecondReadingGivesWhatAFirstOneGives() throws IOException {
    reread(20261221, 0, 15);
    reread(Long.getLong("sluice.seed", 1_000_000), 0, 15);
  }

  @Test
  @Tag("rest")
  void aSecondReadingGivesWhatAFirstOneGivesInTheOtherRounds() throws IOException {
    reread(20261221, 15, 150);
    reread(Long.getLong("sluice.seed", 1_000_000), 15, 150);
  }

  /** The rounds before {@code from} only draw their numbers. */
  private void reread(long seed, int from, int to) throws IOException {
    Random random = new Random(seed);
    List<String> texts = texts();
    Path file = folder.resolve("keepalived.conf");
    for (int round = 0; round < to; round++) {
      List<String> lines = new ArrayList<>();
      lines.addAll(Arrays.asList(texts.get(random.nextInt(texts.size())).split("\n", -1)));
      lines.addAll(Arrays.asList(texts.get(random.nextInt(texts.size())).split("\n", -1)));
      ConfigFile kept = new ConfigFile(file);
      for (int change = 0; change < 6; change++) {
        if (round >= from) {
          Files.write(file, lines, StandardCharsets.UTF_8);
          assertSame(
              kept.read(Corpus.machine()),
              new ConfigFile(file).read(Corpus.machine()),
              "seed " + seed + ", round " + round + ", change " + change);
        }
        change(lines, random);
      }
    }
  }

  @Test
  void anUnchangedServiceIsTheSameObject() throws IOException {
    Path file = folder.resolve("keepalived.conf");
    ConfigFile kept = new ConfigFile(file);
    Files.writeString(file, SERVICES);
    List<VirtualServer> before = kept.read(Corpus.machine()).configuration().virtualServers();
    Files.writeString(file, "# moved down\n" + SERVICES.replace("weight 1", "weight 3"));
    LoadResult after = kept.read(Corpus.machine());
    assertThat(after.configuration().virtualServers().getFirst()).isSameAs(before.getFirst());
    assertThat(after.configuration().virtualServers().getLast().realServers().getFirst().weight())
        .isEqualTo(3);
    assertThat(after.positions().of("virtual_server 10.0.0.1:80/tcp").orElseThrow().line())
        .isEqualTo(2);
  }

  /** The lines of the services are equal, and a setting that they inherit is not. */
  @Test
  void aNewDefaultReachesServicesThatDidNotChange() throws IOException {
    Path file = folder.resolve("keepalived.conf");
    ConfigFile kept = new ConfigFile(file);
    Files.writeString(file, SERVICES);
    assertThat(firstCheck(kept).pace().logAllFailures()).isFalse();
    Files.writeString(file, SERVICES + "global_defs {\n  checker_log_all_failures\n}\n");
    assertThat(firstCheck(kept).pace().logAllFailures()).isTrue();
  }

  /** This message comes once a load, at the first service that it is about. */
  @Test
  void aMessageOutlivesTheServiceThatItStoodAt() throws IOException {
    Path file = folder.resolve("keepalived.conf");
    ConfigFile kept = new ConfigFile(file);
    String second = SERVICES.replace("  weight 1\n", "  MYSQL_CHECK {\n    }\n");
    String first = second.substring(second.lastIndexOf("virtual_server")).replace("0.2", "0.3");
    Files.writeString(file, first + second);
    assertThat(codes(kept)).containsOnlyOnce("mysql-without-user");
    Files.writeString(file, second);
    assertThat(codes(kept)).containsOnlyOnce("mysql-without-user");
  }

  private static List<String> codes(ConfigFile file) {
    return file.read(Corpus.machine()).diagnostics().stream().map(Diagnostic::code).toList();
  }

  private static dev.sluice.config.model.check.Checker firstCheck(ConfigFile file) {
    return file.read(Corpus.machine())
        .configuration()
        .virtualServers()
        .getFirst()
        .realServers()
        .getFirst()
        .checkers()
        .getFirst();
  }

  private static void assertSame(LoadResult again, LoadResult first, String when) {
    assertThat(again.configuration()).as(when).isEqualTo(first.configuration());
    assertThat(again.diagnostics()).as(when).isEqualTo(first.diagnostics());
    assertThat(again.verdict()).as(when).isEqualTo(first.verdict());
    assertThat(again.positions().all()).as(when).isEqualTo(first.positions().all());
  }

  /** Takes a line out, puts one in, doubles some, or writes another number. */
  private static void change(List<String> lines, Random random) {
    int at = random.nextInt(lines.size());
    switch (random.nextInt(5)) {
      case 0 -> lines.remove(at);
      case 1 -> lines.add(at, lines.get(random.nextInt(lines.size())));
      case 2 -> lines.add(at, "");
      case 3 -> {
        int end = Math.min(lines.size(), at + random.nextInt(12));
        lines.addAll(random.nextInt(lines.size()), List.copyOf(lines.subList(at, end)));
      }
      default -> lines.set(at, lines.get(at).replaceAll("[0-9]\\b", "" + random.nextInt(10)));
    }
    if (lines.isEmpty()) {
      lines.add("");
    }
  }

  /** Files of the corpus that have services, and a small one. */
  private static List<String> texts() throws IOException {
    List<String> texts = new ArrayList<>(List.of(SERVICES));
    if (Corpus.directory().isPresent()) {
      for (Corpus.Entry entry : Corpus.entries()) {
        String text = Files.readString(entry.file(), StandardCharsets.UTF_8);
        if (text.contains("virtual_server")) {
          texts.add(text);
        }
      }
    }
    return texts;
  }
}
