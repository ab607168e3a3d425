package dev.sluice.cli.top;

import dev.sluice.api.OpenEnum;
import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.ServerTrouble;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.api.status.StatusReport.Symptom;
import dev.sluice.api.why.WhyService;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import java.io.PrintStream;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A service without its servers. The daemon writes these lines for {@code top}: of ten thousand
 * services they are a fifteenth of the whole status.
 *
 * @param name as {@code 192.0.2.10:80/tcp} or {@code fwmark 7}
 * @param up servers that get new clients
 * @param size all of its servers
 * @param active connections
 * @param trouble what is wrong, in a few words; empty: nothing
 * @param servers their addresses and ports, with a blank between them
 * @param title its configured name; empty: it has none
 * @param serverNames those of its servers, with a blank between them
 * @param clients the attempts of the last seconds on all directors; null: the daemon is older, or
 *     has seen none
 */
public record ServiceLine(
    String name,
    String scheduler,
    ServiceCondition state,
    Fault fault,
    int up,
    int size,
    long active,
    Counts counts,
    String trouble,
    String servers,
    String title,
    String serverNames,
    @Nullable ClientCounts clients) {
  /** As it is shown. */
  String label() {
    return title.isEmpty() ? name : ObjectNames.label(title, name);
  }

  /** How bad it stands, the worst first. */
  enum Fault {
    /** No client is served. */
    ALL,
    /** Too few servers. */
    MANY,
    /** Some servers, or some clients. */
    SOME,
    NONE
  }

  /** The words by which the daemon is asked for them. */
  public static final List<String> TEXT = List.of("top");

  private static final String GAP = "\t";

  /** A line that ends earlier is none; a newer daemon's may have more. */
  private static final int FIELDS = 14;

  /** The services of a status. */
  static List<ServiceLine> of(StatusReport report) {
    Function<Service, List<Symptom>> signs = WhyService.signs(report.signs());
    return report.services().stream().map(s -> of(s, signs.apply(s))).toList();
  }

  /** Writes the services of a status, a line each. */
  public static void write(StatusReport report, PrintStream out) {
    Function<Service, List<Symptom>> signs = WhyService.signs(report.signs());
    for (Service s : report.services()) {
      out.print(of(s, signs.apply(s)).line());
    }
  }

  private static ServiceLine of(Service s, List<Symptom> signs) {
    int up = 0;
    long active = 0;
    for (Real real : s.reals()) {
      up += real.carriesTraffic() && !real.showsPause() ? 1 : 0;
      active += real.active();
    }
    Fault fault = fault(s, signs);
    return new ServiceLine(
        name(s),
        s.scheduler(),
        s.state(),
        fault,
        up,
        s.reals().size(),
        active,
        new Counts(s.connections(), s.inPackets(), s.inBytes(), s.outPackets(), s.outBytes()),
        fault == Fault.NONE ? "" : trouble(s, signs),
        s.reals().stream()
            .map(r -> Addresses.endpoint(r.address(), r.port()))
            .collect(Collectors.joining(" ")),
        Objects.requireNonNullElse(s.name(), ""),
        s.reals().stream()
            .map(Real::name)
            .filter(Objects::nonNull)
            .collect(Collectors.joining(" ")),
        s.clients() == null ? null : s.clients().recent());
  }

  /** As the daemon's orders have it. */
  static String name(Service s) {
    return s.vip().startsWith("fwmark ")
        ? s.vip()
        : Addresses.endpoint(s.vip(), s.port()) + "/" + s.protocol();
  }

  private static Fault fault(Service s, List<Symptom> signs) {
    if (s.state() == ServiceCondition.DOWN || signs.stream().anyMatch(Symptom::nobody)) {
      return Fault.ALL;
    }
    return switch (s.state()) {
      case BELOW_QUORUM -> Fault.MANY;
      case UP ->
          signs.isEmpty() && s.reals().stream().noneMatch(Real::showsPause)
              ? Fault.NONE
              : Fault.SOME;
      default -> Fault.SOME;
    };
  }

  private static String trouble(Service s, List<Symptom> signs) {
    Stream<String> pauses =
        s.reals().stream()
            .filter(Real::showsPause)
            .map(r -> r.label() + " is paused: " + r.pauseReason());
    String servers =
        Stream.concat(Stream.of(ServerTrouble.servers(s)), pauses)
            .filter(text -> !text.isEmpty())
            .collect(Collectors.joining("; "));
    if (!signs.isEmpty()) {
      return signs.getFirst().fact();
    }
    return servers.isEmpty() && s.state() == ServiceCondition.NEVER_REACHED
        ? "it receives no packets"
        : servers;
  }

  /** With its newline. */
  String line() {
    return String.join(
            GAP,
            PlainText.of(name),
            PlainText.of(scheduler),
            state.word(),
            fault.name(),
            Integer.toString(up),
            Integer.toString(size),
            Long.toString(active),
            Long.toString(counts.connections()),
            Long.toString(counts.inPackets()),
            Long.toString(counts.inBytes()),
            Long.toString(counts.outPackets()),
            Long.toString(counts.outBytes()),
            PlainText.of(trouble),
            servers,
            title,
            serverNames,
            clients == null ? "" : field(clients))
        + "\n";
  }

  /**
   * Reads what {@link #line} wrote.
   *
   * @throws IllegalArgumentException when it is no such line
   */
  static ServiceLine parse(String line) {
    String[] field = line.split(GAP, -1);
    if (field.length < FIELDS) {
      throw new IllegalArgumentException("no line about a service: " + line);
    }
    return new ServiceLine(
        field[0],
        field[1],
        OpenEnum.of(ServiceCondition.class, field[2]),
        Fault.valueOf(field[3]),
        Integer.parseInt(field[4]),
        Integer.parseInt(field[5]),
        Long.parseLong(field[6]),
        new Counts(
            Long.parseLong(field[7]),
            Long.parseLong(field[8]),
            Long.parseLong(field[9]),
            Long.parseLong(field[10]),
            Long.parseLong(field[11])),
        field[12],
        field[13],
        field.length > 14 ? field[14] : "",
        field.length > 15 ? field[15] : "",
        field.length > 16 ? clients(field[16]) : null);
  }

  private static String field(ClientCounts c) {
    return LongStream.of(c.toArray()).mapToObj(Long::toString).collect(Collectors.joining(" "));
  }

  private static @Nullable ClientCounts clients(String field) {
    if (field.isEmpty()) {
      return null;
    }
    return ClientCounts.fromArray(
        Stream.of(field.split(" ", -1)).mapToLong(Long::parseLong).toArray());
  }
}
