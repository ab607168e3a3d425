package dev.sluice.cli.ipvsadm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * {@code ipvsadm -R} with rules that are right, nearly right and wrong: an exit code and words for
 * each, never an exception; and what is in the table can be saved and restored. Everything is made
 * of a seed; {@code -Dsluice.ipvsadm.seed=N} runs one alone.
 */
class IpvsadmRuleRestorerFuzzTest {
  private static final int SEEDS = 300;

  /** Among those that a run draws for itself. */
  private static final int DRAWN = 100;

  private static final List<String> ADD_EDIT_DELETE = List.of("-A", "-A", "-A", "-E", "-D");

  private static final List<String> SERVICES =
      List.of(
          "-t 192.0.2.1:80",
          "-u 192.0.2.1:53",
          "-t [2001:db8::1]:443",
          "-f 7",
          "-f 8 -6",
          "--sctp-service 192.0.2.2:9",
          "-t 192.0.2.3:80");

  private static final List<String> SERVERS_4 =
      List.of("-r 10.0.0.1:80", "-r 10.0.0.2", "-r 10.0.0.3:8080");

  private static final List<String> SERVERS_6 =
      List.of("-r [2001:db8::8]:443", "-r [2001:db8::9]:443");

  private static final List<String> SERVERS =
      Stream.of(SERVERS_4, SERVERS_6).flatMap(List::stream).toList();

  private static final List<String> SERVICE_OPTIONS =
      List.of(
          "-s rr",
          "-s wlc",
          "-s sh -b sh-port",
          "-s none",
          "-p",
          "-p 60",
          "-p 60 -M 255.255.255.0",
          "-o",
          "-p 90 --pe sip");

  private static final List<String> SERVER_OPTIONS =
      List.of("-m", "-g", "-i", "-i --tun-type gue --tun-port 6080", "-w 0", "-w 5", "-x 10 -y 2");

  /** Mistakes that people and scripts make. */
  private static final List<String> WRONG =
      List.of(
          "-w -1",
          "-w 99999999999999999999",
          "–t",
          "-t",
          "--",
          "-",
          "-r 10.0.0.1:99999",
          "-r 300.1.1.1:80",
          "-f 0",
          "-p 0",
          "-M 33",
          "[::",
          "=",
          "-C",
          "-L",
          "-R",
          "--set 1 2",
          "--weight=",
          "\u0000",
          "\ud83d",
          "ipvsadm");

  @Test
  void anyInput() {
    Long only = Long.getLong("sluice.ipvsadm.seed");
    long drawn = Long.getLong("sluice.seed", 1_000_000);
    LongStream seeds =
        only != null
            ? LongStream.of(only)
            : LongStream.concat(
                LongStream.rangeClosed(1, SEEDS / 10), LongStream.range(drawn, drawn + DRAWN / 10));
    seeds.forEach(IpvsadmRuleRestorerFuzzTest::restore);
  }

  @Test
  @Tag("rest")
  void anyInputInTheOtherRounds() {
    if (Long.getLong("sluice.ipvsadm.seed") == null) {
      long drawn = Long.getLong("sluice.seed", 1_000_000);
      LongStream seeds =
          LongStream.concat(
              LongStream.rangeClosed(SEEDS / 10 + 1, SEEDS),
              LongStream.range(drawn + DRAWN / 10, drawn + DRAWN));
      seeds.forEach(IpvsadmRuleRestorerFuzzTest::restore);
    }
  }

  private static void restore(long seed) {
    var random = new Random(seed);
    var table = new MemoryTable();
    for (int file = 0; file < 5; file++) {
      String rules = rules(random);
      String name = "-Dsluice.ipvsadm.seed=%d:%n%s".formatted(seed, rules);
      Run run = Run.of(table, List.of("-R"), rules);
      assertThat(run.exitCode()).as(name).isBetween(0, 255);
      if (run.exitCode() != 0) {
        assertThat(run.err()).as(name).contains("sluice: line ");
      }
      String saved = Run.of(table, List.of("-Sn")).out();
      var other = new MemoryTable();
      assertThat(Run.of(other, List.of("-R"), saved)).as(name).isEqualTo(new Run(0, "", ""));
      assertThat(Run.of(other, List.of("-Sn")).out()).as(name).isEqualTo(saved);
    }
  }

  private static String rules(Random random) {
    var text = new StringBuilder();
    for (int lines = random.nextInt(20); lines > 0; lines--) {
      var words = new ArrayList<String>();
      boolean server = random.nextBoolean();
      String verb = pick(server ? List.of("-a", "-a", "-e", "-d") : ADD_EDIT_DELETE, random);
      words.add(verb);
      String service = pick(SERVICES, random);
      words.add(service);
      if (server) {
        // A server of the other family ends the file, unless it is behind a tunnel.
        boolean ipv6 = service.contains("::") || service.endsWith("-6");
        words.add(pick(random.nextInt(30) == 0 ? SERVERS : ipv6 ? SERVERS_6 : SERVERS_4, random));
      }
      if (!verb.equalsIgnoreCase("-d") && random.nextBoolean()) {
        words.add(pick(server ? SERVER_OPTIONS : SERVICE_OPTIONS, random));
      }
      if (random.nextInt(60) == 0) {
        words.add(random.nextInt(words.size() + 1), pick(WRONG, random));
      }
      String line = String.join(random.nextInt(9) == 0 ? "\t " : " ", words);
      if (random.nextInt(80) == 0) {
        int at = random.nextInt(line.length());
        line = line.substring(0, at) + (char) random.nextInt(0x3000) + line.substring(at + 1);
      }
      text.append(line).append(random.nextInt(9) == 0 ? "\r\n" : "\n");
    }
    return text.toString();
  }

  private static String pick(List<String> from, Random random) {
    return from.get(random.nextInt(from.size()));
  }
}
