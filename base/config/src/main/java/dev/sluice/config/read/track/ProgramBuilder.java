package dev.sluice.config.read.track;

import static dev.sluice.config.read.check.PaceKeywords.CONNECT_TIMEOUT;
import static dev.sluice.config.read.check.PaceKeywords.DELAY_BEFORE_RETRY;
import static dev.sluice.config.read.check.PaceKeywords.DELAY_LOOP;
import static dev.sluice.config.read.check.PaceKeywords.WARMUP;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.track.TrackProgram;
import dev.sluice.config.model.track.Tracking;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.config.read.check.AutomaticChecks;
import dev.sluice.config.read.check.CheckTarget;
import dev.sluice.config.read.check.CheckerBuilder;
import dev.sluice.config.read.check.CheckerCompletion;
import dev.sluice.config.read.check.CheckerTables;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** {@code vrrp_track_program} while it is read, and its table. */
public final class ProgramBuilder extends TrackerBuilder {
  /** The block's keyword. */
  public static final String KEYWORD = "vrrp_track_program";

  static final Block<ProgramBuilder> TABLE = Block.named(KEYWORD);

  static final Setting<List<Integer>> PORTS =
      TABLE
          .value("port", Types.integers(1, 65535))
          .since("sluice")
          .meaning(
              "Its ports, one or more. Required. If the block has no check, each gets a TCP_CHECK"
                  + " with half_open; written checks connect to the first.");

  private static final Setting<InetAddress> PROGRAM_ADDRESS =
      TABLE
          .value("address", Types.address())
          .standard("the director's in a cluster, else 127.0.0.1")
          .since("sluice")
          .meaning("The address that its checks connect to.");

  private static final Setting<Types.Weight> WEIGHT =
      TABLE
          .value("weight", Types.weight(253))
          .byDefault(new Types.Weight(-100, false))
          .since("sluice")
          .meaning(
              "Added to the priority while it is up (positive) or down (negative); with 0, a failure puts the instance into FAULT.");

  static {
    CheckerTables.ofProgram(TABLE, (b, check) -> b.checks.add(check));
  }

  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  private final List<CheckerBuilder> checks = new ArrayList<>();

  ProgramBuilder(Values global, String name, TextSpan at) {
    super(global, name, at);
    // What its checks inherit.
    set(DELAY_LOOP, Duration.ofSeconds(1));
    set(CONNECT_TIMEOUT, Duration.ofSeconds(1));
    set(DELAY_BEFORE_RETRY, Duration.ofSeconds(1));
    set(WARMUP, Duration.ZERO);
  }

  @Override
  Types.Weight weight() {
    return get(WEIGHT);
  }

  /** In a cluster: a program that listens on loopback alone serves no client. */
  public void defaultAddress(InetAddress director, Context context) {
    context.useDefault(this, PROGRAM_ADDRESS, director);
  }

  /**
   * The programs that something tracks.
   *
   * @param askedTooEarly as in {@link DefinedTrackers}
   */
  public static List<TrackProgram> build(
      Collection<ProgramBuilder> programs,
      Set<String> askedTooEarly,
      List<VrrpInstance> instances,
      List<VrrpSyncGroup> groups,
      CheckerCompletion completion,
      Context context) {
    List<TrackProgram> all = new ArrayList<>();
    for (ProgramBuilder b : programs) {
      List<VrrpInstance> tracking =
          instances.stream().filter(instance -> b.moves(instance, groups)).toList();
      if (!b.used) {
        b.reportUnused(askedTooEarly, context);
      } else if (!tracking.isEmpty()) {
        all.add(new TrackProgram(b.name, b.checks(tracking, completion, context)));
      }
    }
    return all;
  }

  private boolean moves(VrrpInstance instance, List<VrrpSyncGroup> groups) {
    return isIn(instance.tracking())
        || groups.stream()
            .anyMatch(g -> g.members().contains(instance.name()) && isIn(g.tracking()));
  }

  private boolean isIn(Tracking tracking) {
    return tracking.programs().stream().anyMatch(line -> line.name().equals(name));
  }

  private List<Checker> checks(
      List<VrrpInstance> tracking, CheckerCompletion completion, Context context) {
    List<InetAddress> virtual =
        tracking.stream()
            .flatMap(i -> Stream.of(i.held().addresses(), i.held().excludedAddresses()))
            .flatMap(addresses -> addresses.stream().map(vip -> vip.address()))
            .distinct()
            .toList();
    InetAddress to = get(PROGRAM_ADDRESS, LOOPBACK);
    List<Integer> ports = concat(PORTS).stream().distinct().toList();
    var target = CheckTarget.ofProgram(to, ports.getFirst(), virtual);
    List<Checker> written = completion.complete(checks, target).checkers();
    if (!written.isEmpty()) {
      return written;
    }
    List<CheckerBuilder> automatic =
        ports.stream().map(port -> AutomaticChecks.ofProgram(this, port, context)).toList();
    return completion.complete(automatic, target).checkers();
  }

  private void reportUnused(Set<String> askedTooEarly, Context context) {
    boolean late = askedTooEarly.contains(KEYWORD + " " + name);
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
