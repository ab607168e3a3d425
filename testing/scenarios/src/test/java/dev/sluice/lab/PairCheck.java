package dev.sluice.lab;

import dev.sluice.lab.FaultPlan.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Looks at one director of a {@link FaultyPair} when all is calm. */
final class PairCheck {
  private final int number;
  private final LabDirector director;
  private final Settings settings;
  private final Path folder;
  private final boolean master;
  private final List<String> complaints = new ArrayList<>();

  PairCheck(int number, LabDirector director, Settings settings, Path folder) {
    this.number = number;
    this.director = director;
    this.settings = settings;
    this.folder = folder;
    this.master = settings.master() == number;
  }

  /** The differences from the expected state. */
  List<String> complaints() {
    LenientJson status = director.query("status");
    if (!status.present()) {
      return List.of(director + " does not answer");
    }
    addresses();
    same("routes", master ? 1L : 0L, count("ip route show table all", PairConfiguration.ROUTE));
    same("rules", master ? 1L : 0L, count("ip rule", PairConfiguration.RULE));
    states(status);
    for (String list : List.of("warnings", "signs")) {
      same(list, "[]", status.get(list).text());
    }
    same("peers", List.of("in_step in_step"), peers(status));
    same("services", 3, status.get("services").items().size());
    for (LenientJson service : status.get("services").items()) {
      List<String> reals = service.get("reals").items().stream().map(PairCheck::state).toList();
      boolean nat = service.get("port").number() == PairConfiguration.NAT_PORT;
      int servers = nat ? 1 : settings.spare() ? 3 : 2;
      same("servers", Collections.nCopies(servers, "up"), reals);
    }
    return complaints;
  }

  private void addresses() {
    List<String> expected =
        new ArrayList<>(
            List.of(
                "10.97.1.%d/24".formatted(number + 1),
                "fd00:97:1::%d/64".formatted(number + 1),
                "10.97.2.%d/24".formatted(number + 1)));
    if (master) {
      expected.addAll(PairConfiguration.addresses(settings));
    }
    List<String> found =
        director
            .host()
            .ip("-o", "addr", "show", "scope", "global")
            .lines()
            .map(line -> line.replaceFirst(".* inet6? (\\S+) .*", "$1"))
            .sorted()
            .toList();
    same("addresses", expected.stream().sorted().toList(), found);
  }

  /** States, and what the notify scripts heard of them last. */
  private void states(LenientJson status) {
    String state = master ? "MASTER" : "BACKUP";
    Map<String, String> expected = new TreeMap<>();
    PairConfiguration.NAMES.forEach(name -> expected.put(name, state));
    Map<String, String> found = new TreeMap<>();
    for (String list : List.of("vrrp", "sync_groups")) {
      status.get(list).items().forEach(each -> found.put(each.get("name").text(), state(each)));
    }
    same("states", expected, found);
    same("states that scripts heard", expected, said());
  }

  private Map<String, String> said() {
    Map<String, String> last = new TreeMap<>();
    try {
      for (String line : Files.readAllLines(folder.resolve("notify" + number + ".said"))) {
        String[] words = line.split(" ", -1);
        last.put(words[0], words[1]);
      }
    } catch (IOException _) {
      // No script has run yet.
    }
    return last;
  }

  /** The states of receiving connections from the other director, and of sending them there. */
  private static List<String> peers(LenientJson status) {
    return status.get("peers").items().stream()
        .map(peer -> state(peer.get("taking")) + " " + state(peer.get("giving")))
        .toList();
  }

  private long count(String command, String words) {
    return director
        .host()
        .exec(command.split(" ", -1))
        .lines()
        .filter(line -> PhraseMatcher.isIn(line, words))
        .count();
  }

  private static String state(LenientJson of) {
    return of.get("state").text();
  }

  private void same(String what, Object expected, Object found) {
    if (!Objects.equals(expected, found)) {
      complaints.add("%s: %s: %s instead of %s".formatted(director, what, found, expected));
    }
  }
}
