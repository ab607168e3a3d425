package dev.sluice.config.read.track;

import static dev.sluice.config.read.check.CheckTimingKeywords.CONNECT_TIMEOUT;
import static dev.sluice.config.read.check.CheckTimingKeywords.DELAY_BEFORE_RETRY;
import static dev.sluice.config.read.check.CheckTimingKeywords.DELAY_LOOP;
import static dev.sluice.config.read.check.CheckTimingKeywords.WARMUP;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.track.TrackProgram;
import dev.sluice.config.model.track.Tracking;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.config.read.check.CheckTarget;
import dev.sluice.config.read.check.CheckerBuilder;
import dev.sluice.config.read.check.CheckerKeywordTables;
import dev.sluice.config.read.check.CheckerResolver;
import dev.sluice.config.read.check.DefaultHealthChecks;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Declares the keywords of a {@code vrrp_track_program} block, collects their values, and builds
 * the {@link TrackProgram} model. The block describes a local server program, such as nginx, whose
 * health checks change the priority of the VRRP instances that track it. If the block has no check,
 * each of its ports gets a default TCP check.
 */
public final class TrackProgramBuilder extends TrackerBuilder {
  /** The block's keyword. */
  public static final String KEYWORD = "vrrp_track_program";

  static final KeywordTable<TrackProgramBuilder> TABLE = KeywordTable.named(KEYWORD);

  static final Setting<List<Integer>> PORTS =
      TABLE
          .value("port", ValueTypes.integers(1, 65535))
          .since("sluice")
          .meaning("The TCP ports on which the program listens, one or more. Required.");

  private static final Setting<InetAddress> PROGRAM_ADDRESS =
      TABLE
          .value("address", ValueTypes.address())
          .defaultText("127.0.0.1")
          .since("sluice")
          .meaning("The address that its checks connect to.");

  private static final Setting<ValueTypes.Weight> WEIGHT =
      TABLE
          .value("weight", ValueTypes.weight(253))
          .byDefault(new ValueTypes.Weight(-100, false))
          .since("sluice")
          .meaning(
              "Added to the priority while it is up (positive) or down (negative); with 0, a failure puts the instance into FAULT.");

  static {
    CheckerKeywordTables.addToProgram(TABLE, (b, check) -> b.checks.add(check));
  }

  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  private final List<CheckerBuilder> checks = new ArrayList<>();

  TrackProgramBuilder(ParsedValues global, String name, TextSpan at) {
    super(global, name, at);
    // Set the default timing that the program's checks inherit.
    set(DELAY_LOOP, Duration.ofSeconds(1));
    set(CONNECT_TIMEOUT, Duration.ofSeconds(1));
    set(DELAY_BEFORE_RETRY, Duration.ofSeconds(1));
    set(WARMUP, Duration.ZERO);
  }

  @Override
  ValueTypes.Weight weight() {
    return get(WEIGHT);
  }

  /**
   * Makes the director's address the default target of the checks in a cluster, because a program
   * that listens only on loopback serves no client.
   */
  public void applyDefaultAddress(InetAddress director, ParseContext context) {
    context.useDefault(this, PROGRAM_ADDRESS, director);
  }

  /**
   * Builds the programs that a running instance tracks, and warns about unused ones.
   *
   * @param unresolvedReferences the references to trackers that were not yet defined, as in {@link
   *     DefinedTrackers}
   */
  public static List<TrackProgram> build(
      Collection<TrackProgramBuilder> programs,
      Set<String> unresolvedReferences,
      List<VrrpInstance> instances,
      List<VrrpSyncGroup> groups,
      CheckerResolver completion,
      ParseContext context) {
    List<TrackProgram> all = new ArrayList<>();
    for (TrackProgramBuilder b : programs) {
      List<VrrpInstance> tracking =
          instances.stream().filter(instance -> b.isTrackedBy(instance, groups)).toList();
      if (!b.used) {
        b.reportUnused(unresolvedReferences, context);
      } else if (!tracking.isEmpty()) {
        all.add(new TrackProgram(b.name, b.checks(tracking, completion, context)));
      }
    }
    return all;
  }

  private boolean isTrackedBy(VrrpInstance instance, List<VrrpSyncGroup> groups) {
    return isIn(instance.tracking())
        || groups.stream()
            .anyMatch(g -> g.members().contains(instance.name()) && isIn(g.tracking()));
  }

  private boolean isIn(Tracking tracking) {
    return tracking.programs().stream().anyMatch(line -> line.name().equals(name));
  }

  private List<Checker> checks(
      List<VrrpInstance> tracking, CheckerResolver completion, ParseContext context) {
    List<InetAddress> vips =
        tracking.stream()
            .flatMap(i -> Stream.of(i.held().addresses(), i.held().excludedAddresses()))
            .flatMap(addresses -> addresses.stream().map(vip -> vip.address()))
            .distinct()
            .toList();
    InetAddress to = get(PROGRAM_ADDRESS, LOOPBACK);
    List<Integer> ports = concat(PORTS).stream().distinct().toList();
    var target = CheckTarget.ofProgram(to, ports.getFirst(), vips);
    List<Checker> written = completion.complete(checks, target).checkers();
    if (!written.isEmpty()) {
      return written;
    }
    List<CheckerBuilder> automatic =
        ports.stream().map(port -> DefaultHealthChecks.ofProgram(this, port, context)).toList();
    return completion.complete(automatic, target).checkers();
  }

  private void reportUnused(Set<String> unresolvedReferences, ParseContext context) {
    boolean late = unresolvedReferences.contains(KEYWORD + " " + name);
    context
        .diagnostics()
        .lint(
            at,
            "unused-program",
            late
                ? KEYWORD + " " + name + " is defined below the block that tracks it"
                : "nothing tracks " + KEYWORD + " " + name,
            "it is not checked, and its failure moves no address",
            late
                ? "move it above that block"
                : "add 'track_program { " + name + " }' to a vrrp_instance");
  }
}
