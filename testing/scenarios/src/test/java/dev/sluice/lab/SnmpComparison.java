package dev.sluice.lab;

import static dev.sluice.lab.SnmpMachine.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Runs keepalived and then sluice with one configuration on one machine, and compares their walks
 * and notifications. Names are short: K is KEEPALIVED-MIB, V2 and V3 are the MIBs of the RFCs.
 */
final class SnmpComparison {
  private static final String V2 = ".1.3.6.1.2.1.68";
  private static final String V3 = ".1.3.6.1.2.1.207";

  /**
   * A difference with a reason.
   *
   * @param line a pattern for {@code NAME: theirs | ours}, where "-" is an object that is missing
   */
  record Explained(String line, String why) {}

  private record Seen(Map<String, String> objects, Set<String> notifications) {}

  private final SnmpMachine machine;
  private final String configuration;
  private final Map<String, String> settled;

  /**
   * Nothing runs yet.
   *
   * @param settled values that objects have when the state to compare is reached
   */
  SnmpComparison(SnmpMachine machine, String configuration, Map<String, String> settled) {
    this.machine = machine;
    this.configuration = configuration;
    this.settled = settled;
  }

  /**
   * Fails for every difference without a reason.
   *
   * @param fewest objects that keepalived must have shown
   * @param older further reasons where keepalived is older than 2.3
   */
  void check(int fewest, List<Explained> always, List<Explained> older, String... sluiceOptions)
      throws IOException {
    LabProcess _ = machine.agent();
    LabHost host = machine.host();
    Seen theirs =
        seen(
            LabDirector.of(host, Requirements.newestKeepalived(), configuration)
                .options("--all", "--no-syslog"));
    Seen ours =
        seen(LabDirector.of(host, Requirements.sluice(), configuration).options(sluiceOptions));
    assertThat(theirs.objects).hasSizeGreaterThan(fewest);
    assertThat(theirs.notifications).isNotEmpty();
    var reasons = new ArrayList<>(always);
    reasons.add(
        new Explained(
            "K[.\\d]+: STRING: \"('[^']+') '\\w+'\" \\| STRING: \"\\1 '\\*{3}'\"",
            "the arguments of scripts are secret"));
    String version = String.valueOf(theirs.objects.get("K.1.1.0"));
    if (version.contains("v2.2.")) {
      reasons.addAll(older);
    }
    List<String> differences = differences(theirs, ours);
    System.out.printf(
        "%s: %d objects, %d notifications, %d differences%n",
        version, theirs.objects.size(), theirs.notifications.size(), differences.size());
    differences.removeIf(line -> reasons.stream().anyMatch(reason -> line.matches(reason.line)));
    assertThat(differences)
        .withFailMessage(() -> "keepalived | sluice\n" + String.join("\n", differences))
        .isEmpty();
  }

  private Seen seen(LabDirector director) throws IOException {
    LabProcess receiver = machine.trapReceiver();
    director.start();
    settled.forEach((name, value) -> machine.awaitValue(name.replace("K", MIB), value));
    Map<String, String> objects =
        machine.walk(MIB, V2, V3).entrySet().stream()
            .filter(object -> !object.getValue().startsWith("No Such"))
            .collect(Collectors.toMap(object -> shorter(object.getKey()), Map.Entry::getValue));
    director.process().terminate(Lab.AWAIT_TIMEOUT);
    // Behind the daemon's last notification: the agent has answered, so it has passed all on.
    machine.awaitValue(MIB + ".1.1.0", "No Such Object");
    machine.notify(".1.3.6.1.4.1.8072.9999");
    receiver.awaitLog(".1.3.6.1.4.1.8072.9999", Lab.AWAIT_TIMEOUT);
    receiver.kill();
    var notifications = new TreeSet<String>();
    for (String line :
        shorter(receiver.log()).replaceAll(" \\n(?=[0-9A-F]{2} |\\t)", " ").split("\n", -1)) {
      if (line.matches(".*OID: (K|V2|V3)\\..*")) {
        // Servers that are up are counted when it is sent, by when another may have changed.
        String steady = line.replaceFirst("(K.3.3.1.21 = Gauge32: )\\d+", "$1N");
        notifications.add(steady.replaceFirst(".*?OID: ", "").replace('\t', ' ').strip());
      }
    }
    return new Seen(objects, notifications);
  }

  private static String shorter(String text) {
    return text.replace(MIB, "K").replace(V2, "V2").replace(V3, "V3");
  }

  private static List<String> differences(Seen theirs, Seen ours) {
    var lines = new ArrayList<String>();
    var names = new TreeSet<>(theirs.objects.keySet());
    names.addAll(ours.objects.keySet());
    for (String name : names) {
      String left = theirs.objects.getOrDefault(name, "-");
      String right = ours.objects.getOrDefault(name, "-");
      if (!left.equals(right)) {
        lines.add((name + ": " + left + " | " + right).replace('\n', ' '));
      }
    }
    only(theirs, ours).forEach(one -> lines.add("notification: " + one + " | -"));
    only(ours, theirs).forEach(one -> lines.add("notification: - | " + one));
    return lines;
  }

  private static Set<String> only(Seen of, Seen other) {
    var left = new LinkedHashSet<>(of.notifications);
    left.removeAll(other.notifications);
    return left;
  }
}
