package dev.sluice.bench.ipvs;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Table;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Counts the kernel's instructions for a packet and for a short connection, with IPVS and with
 * sluice. {@code packaging/trial/kernel} boots the guest, in which {@code src/main/guest/count.sh}
 * does the counting. This class prints the figures and their ratios.
 */
public final class IpvsBench {
  /** A setup of the director, with its name in the guest's output. */
  private enum Row {
    IPVS("ipvs", "IPVS"),
    IPVS_SYNC("ipvs-sync", "IPVS with sync"),
    TC("tc", "sluice at tc"),
    TC_SYNC("tc-sync", "sluice at tc with sync"),
    TC_MATCH("tc-match", "sluice at tc beside a `match` line"),
    XDP("xdp", "sluice at native XDP"),
    XDP_SYNC("xdp-sync", "sluice at native XDP with sync");

    final String key;
    final String title;

    Row(String key, String title) {
      this.key = key;
      this.title = title;
    }
  }

  /** The instructions with one forwarding method, and the sync datagrams for each connection. */
  private record Counts(long request, long reply, long syn, long connection, double datagrams) {}

  private record Column(String title, String method, ToLongFunction<Counts> figure) {}

  private static final List<Column> COLUMNS =
      List.of(
          new Column("DR packet", "DR", Counts::request),
          new Column("NAT request", "NAT", Counts::request),
          new Column("NAT reply", "NAT", Counts::reply),
          new Column("DR SYN", "DR", Counts::syn),
          new Column("DR connection", "DR", Counts::connection),
          new Column("NAT connection", "NAT", Counts::connection));

  private final String output;

  private IpvsBench(String output) {
    this.output = output;
  }

  /** Boots the guest once, and prints the tables. */
  public static void run(BenchRun run) {
    new IpvsBench(runGuest(run)).print(run);
  }

  private static String runGuest(BenchRun run) {
    String script = run.root().resolve("packaging/trial/kernel").toString();
    var command =
        new ProcessBuilder(script, "--only", "count", "testing").redirectErrorStream(true);
    command.environment().put("SLUICE_COUNTED", run.launcher().toString());
    try {
      Process guest = command.start();
      String output = new String(guest.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (guest.waitFor() != 0) {
        throw new IllegalStateException("the guest could not count instructions:\n" + output);
      }
      return output;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while the guest counted instructions", e);
    }
  }

  private void print(BenchRun run) {
    run.text("Linux %s", wordsAfter("kernel").getFirst());
    try (Table table = run.table(head("Instructions"))) {
      for (Row row : Row.values()) {
        List<Object> cells = new ArrayList<>(List.of(row.title));
        COLUMNS.forEach(column -> cells.add(figure(row, column)));
        table.row(cells.toArray());
      }
    }
    try (Table table = run.table(head("Ratio"))) {
      printRatio(table, "tc ÷ IPVS", Row.TC, Row.IPVS);
      printRatio(table, "tc ÷ IPVS, both with sync", Row.TC_SYNC, Row.IPVS_SYNC);
      printRatio(table, "native XDP ÷ IPVS", Row.XDP, Row.IPVS);
      printRatio(table, "native XDP ÷ IPVS, both with sync", Row.XDP_SYNC, Row.IPVS_SYNC);
      printRatio(table, "tc beside a `match` line ÷ tc", Row.TC_MATCH, Row.TC);
    }
    // A director that had stopped its sync would look cheap, so the reader sees what it has sent.
    try (Table table = run.table("Sync datagrams per connection", "DR", "NAT")) {
      for (Row row : List.of(Row.IPVS_SYNC, Row.TC_SYNC, Row.XDP_SYNC)) {
        table.row(row.title, counts(row, "DR").datagrams(), counts(row, "NAT").datagrams());
      }
    }
    printBreakEven(run);
  }

  /** Prints how many further packets make up for what sluice's daemons and sync cost more. */
  private void printBreakEven(BenchRun run) {
    long saved = counts(Row.IPVS_SYNC, "DR").request() - counts(Row.TC_SYNC, "DR").request();
    try (Table table =
        run.table("A whole pair", "More instructions a second", "Break-even, packets a second")) {
      List<String> loads = List.of("idle", "1,000 connections a second");
      for (int i = 0; i < loads.size(); i++) {
        long peer = Long.parseLong(wordsAfter("whole keepalived").get(i));
        long own = Long.parseLong(wordsAfter("whole sluice").get(i));
        // The guest's idle time reads about 0.6% too high, so only the difference has a meaning.
        table.row(loads.get(i), own - peer, Math.max(0, own - peer) / saved);
      }
    }
  }

  private static String[] head(String first) {
    return Stream.concat(Stream.of(first), COLUMNS.stream().map(Column::title))
        .toArray(String[]::new);
  }

  private void printRatio(Table table, String title, Row row, Row base) {
    List<Object> cells = new ArrayList<>(List.of(title));
    COLUMNS.forEach(column -> cells.add((double) figure(row, column) / figure(base, column)));
    table.row(cells.toArray());
  }

  private long figure(Row row, Column column) {
    return column.figure().applyAsLong(counts(row, column.method()));
  }

  private Counts counts(Row row, String method) {
    List<String> words = wordsAfter("count " + row.key + " " + method);
    return new Counts(
        Long.parseLong(words.get(0)),
        Long.parseLong(words.get(1)),
        Long.parseLong(words.get(2)),
        Long.parseLong(words.get(3)),
        Double.parseDouble(words.get(4)));
  }

  /** Returns the remaining words of the guest's line that begins with these words. */
  private List<String> wordsAfter(String beginning) {
    return output
        .lines()
        .map(String::strip)
        .filter(line -> line.startsWith(beginning + " "))
        .map(line -> List.of(line.substring(beginning.length() + 1).split(" ", -1)))
        .findFirst()
        .orElseThrow(() ->
            new IllegalStateException("the guest printed no '" + beginning + "':\n" + output));
  }
}
