package dev.sluice.diagnose.firewall;

import dev.sluice.linux.process.HostToolRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the host's netfilter rules: those of nftables and of both kinds of iptables, which
 * is also where ufw and firewalld put theirs. It is not thread-safe.
 */
public final class Firewall {
  /** How nft(8) prints a match or a target of iptables(8) that it cannot decode. */
  private static final Pattern UNDECODED = Pattern.compile("(^|\\s)(xt (match|target) |# )");

  private final List<RuleListing> listings = new ArrayList<>();
  private @Nullable String unreadable;
  private boolean hasTools = true;

  private Firewall() {}

  /**
   * Reads the rules of the calling thread's network namespace. The call runs the tools that list
   * them, which takes some milliseconds, or seconds with very large sets.
   */
  public static Firewall read() {
    return read(
        command -> HostToolRunner.lines(command.split(" ", -1)),
        Firewall::isInstalled,
        Firewall::hasLegacyTables);
  }

  /**
   * Reads the rules through the given functions.
   *
   * @param run returns the output of a command, or null if it fails
   * @param hasLegacyTables tests {@code ip} or {@code ip6} for tables of iptables-legacy
   */
  static Firewall read(
      Function<String, @Nullable List<String>> run,
      Predicate<String> isInstalled,
      Predicate<String> hasLegacyTables) {
    var firewall = new Firewall();
    Function<String, @Nullable List<String>> ipsets = name -> run.apply("ipset save " + name);
    List<String> nft = run.apply("nft --numeric list ruleset");
    Set<String> undecoded = nft == null ? Set.of() : undecodedTables(nft);
    Set<String> replaced = new HashSet<>();
    for (String ip : List.of("ip", "ip6")) {
      String tool = ip + "tables";
      if (nft == null || undecoded.stream().anyMatch(table -> table.startsWith(ip + " "))) {
        List<String> saved = run.apply(tool + "-nft-save");
        if (saved != null) {
          List<String> needed =
              tables(saved, name -> nft == null || undecoded.contains(ip + " " + name));
          needed.stream()
              .filter(line -> line.startsWith("*"))
              .forEach(line -> replaced.add(ip + " " + line.substring(1)));
          firewall.listings.add(new RuleListing(tool, needed, ipsets));
        }
      }
      if (hasLegacyTables.test(ip)) {
        // A host with only the legacy kind has no other name for it than iptables.
        String legacy = isInstalled.test(tool + "-legacy-save") ? tool + "-legacy" : tool;
        List<String> saved = run.apply(legacy + "-save");
        if (saved == null) {
          firewall.unreadable = "'" + tool + "-legacy-save' is missing or fails";
        } else {
          firewall.listings.add(new RuleListing(legacy, saved, ipsets));
        }
      }
    }
    if (nft != null) {
      firewall.listings.addFirst(
          new RuleListing("", tables(nft, name -> !replaced.contains(name)), ipsets));
    } else if (isInstalled.test("nft")) {
      firewall.unreadable = "'nft list ruleset' fails, or takes more than 5 s";
    } else if (firewall.listings.isEmpty() && firewall.unreadable == null) {
      firewall.unreadable = "neither nft nor iptables-save is installed and permitted";
      firewall.hasTools = false;
    }
    return firewall;
  }

  /** Returns the tables of an nft listing that have rules which only iptables-save shows fully. */
  private static Set<String> undecodedTables(List<String> nft) {
    Set<String> found = new HashSet<>();
    String table = "";
    for (String line : nft) {
      table = Objects.requireNonNullElse(tableStartedBy(line), table);
      if (!line.startsWith("#") && UNDECODED.matcher(line).find()) {
        found.add(table);
      }
    }
    return found;
  }

  /** Returns the lines of the selected tables. */
  private static List<String> tables(List<String> lines, Predicate<String> selected) {
    var kept = new ArrayList<String>();
    boolean keep = false;
    for (String line : lines) {
      String table = tableStartedBy(line);
      keep = table == null ? keep : selected.test(table);
      if (keep) {
        kept.add(line);
      }
    }
    return kept;
  }

  private static @Nullable String tableStartedBy(String line) {
    if (line.startsWith("table ") && line.contains(" {")) {
      return line.substring("table ".length(), line.indexOf(" {"));
    }
    return line.startsWith("*") ? line.substring(1) : null;
  }

  private static boolean isInstalled(String program) {
    return Stream.of(Objects.requireNonNullElse(System.getenv("PATH"), "").split(":", -1))
        .anyMatch(directory -> Files.isExecutable(Path.of(directory, program)));
  }

  private static boolean hasLegacyTables(String ip) {
    try {
      return !Files.readString(Path.of("/proc/thread-self/net/" + ip + "_tables_names")).isBlank();
    } catch (IOException _) {
      return false;
    }
  }

  /** Returns a firewall that consists of one listing of nft(8) or iptables-save(8). */
  public static Firewall parse(List<String> lines) {
    var firewall = new Firewall();
    boolean iptables = lines.stream().anyMatch(line -> line.startsWith("*"));
    firewall.listings.add(new RuleListing(iptables ? "iptables" : "", lines, _ -> null));
    return firewall;
  }

  List<RuleListing> listings() {
    return listings;
  }

  /** Returns why some or all rules could not be read, or null if all were read. */
  public @Nullable String unreadable() {
    return unreadable;
  }

  /** Returns whether a tool for netfilter is installed. A host without one hardly has rules. */
  boolean hasTools() {
    return hasTools;
  }

  /** Returns whether the installed tools have failed, so that nothing is known about the rules. */
  public boolean isUnknown() {
    return unreadable != null && hasTools && isEmpty();
  }

  /** Returns whether there are no chains, apart from those of sluice. */
  public boolean isEmpty() {
    return listings.stream().allMatch(RuleListing::isEmpty);
  }

  /** Returns the lines of all listings. */
  Stream<String> lines() {
    return listings.stream().flatMap(listing -> listing.lines().stream());
  }

  /** Returns the rules that name an address, set a mark or do NAT. */
  public List<FirewallRule> rules() {
    return listings.stream().flatMap(l -> FirewallRuleReader.parse(l.lines()).stream()).toList();
  }
}
