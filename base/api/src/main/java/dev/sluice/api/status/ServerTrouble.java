package dev.sluice.api.status;

import dev.sluice.api.Remedy;
import dev.sluice.linux.Addresses;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Says in a sentence which servers of a service are down, and why. */
public final class ServerTrouble {
  /** What is said of a service while {@code fail_open} is in force. */
  public static final String FAILS_OPEN = "fail_open sends clients to servers that are down";

  /** So many reasons are named, and so many servers with each. */
  private static final int NAMED = 3;

  private ServerTrouble() {}

  /** The sentence about a service; none: it is as it should be. */
  public static List<String> of(StatusReport.Service s) {
    String state =
        switch (s.state()) {
          case "down" -> " is down";
          case "below_quorum" -> " is below its quorum of " + s.quorum();
          default -> "";
        };
    String servers = servers(s);
    if (state.isEmpty() && servers.isEmpty()) {
      return List.of();
    }
    return List.of(s.label() + state + (servers.isEmpty() ? "" : ": " + servers));
  }

  /** The servers of a service that are down, and why; empty: all are up. */
  public static String servers(StatusReport.Service s) {
    Map<String, List<String>> down = new LinkedHashMap<>();
    Optional<String> remedy = Optional.empty();
    for (StatusReport.Real r : s.reals()) {
      if (r.state().equals("down")) {
        String why = r.check() == null ? "" : r.check().evidence();
        remedy = remedy.or(() -> Remedy.in(why));
        down.computeIfAbsent(Remedy.cut(why), _ -> new ArrayList<>())
            .add(r.name() == null ? r.address() : r.name() + " at " + r.address());
      }
    }
    List<String> parts = new ArrayList<>();
    if (!down.isEmpty()) {
      parts.add(counted(down, s.reals().size()));
    } else if (s.reals().isEmpty()) {
      parts.add("it has no server");
    }
    long drained = s.reals().stream().filter(ServerTrouble::isDrained).count();
    if (drained > 0 && (s.state().equals("down") || s.state().equals("below_quorum"))) {
      parts.add("an operator drains " + drained + " of " + s.reals().size());
      remedy =
          remedy.or(
              () -> Optional.of("sluice undrain service " + Addresses.endpoint(s.vip(), s.port())));
    }
    fallback(s).ifPresent(parts::add);
    return Remedy.with(String.join("; ", parts), remedy);
  }

  /** Who gets the clients in place of living servers; empty: nobody. */
  public static Optional<String> fallback(StatusReport.Service s) {
    if (s.sorryServerActive()) {
      return Optional.of("the sorry server takes all traffic");
    }
    return s.failOpenActive() ? Optional.of(FAILS_OPEN) : Optional.empty();
  }

  private static boolean isDrained(StatusReport.Real real) {
    return real.drain() != null
        || real.state().equals("draining")
        || real.state().equals("maintenance");
  }

  /** {@code 2 of 3 servers are down (10.0.0.11, 10.0.0.12: connection refused)}. */
  private static String counted(Map<String, List<String>> down, int servers) {
    int all = down.values().stream().mapToInt(List::size).sum();
    String whys =
        down.entrySet().stream()
            .limit(NAMED)
            .map(e -> named(e.getValue()) + (e.getKey().isEmpty() ? "" : ": " + e.getKey()))
            .collect(Collectors.joining("; "));
    return all
        + " of "
        + servers
        + (servers == 1 ? " server" : " servers")
        + (all == 1 ? " is down (" : " are down (")
        + whys
        + (down.size() > NAMED ? "; …)" : ")");
  }

  private static String named(List<String> servers) {
    int more = servers.size() - NAMED;
    return more <= 0
        ? String.join(", ", servers)
        : String.join(", ", servers.subList(0, NAMED)) + " and " + more + " more";
  }
}
