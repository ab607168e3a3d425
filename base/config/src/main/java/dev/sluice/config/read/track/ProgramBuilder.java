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
import dev.sluice.config.read.BlockNames;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.check.AutomaticChecks;
import dev.sluice.config.read.check.CheckTarget;
import dev.sluice.config.read.check.CheckerBuilder;
import dev.sluice.config.read.check.CheckerCompletion;
import dev.sluice.config.read.check.CheckerTables;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code vrrp_track_program} while it is read, and its table. */
public final class ProgramBuilder extends BlockValues {
  /** The block's keyword. */
  public static final String KEYWORD = "vrrp_track_program";

  private static final Block<ProgramBuilder> TABLE = Block.named(KEYWORD);
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final int WEIGHT = -100;

  private final SequencedSet<Integer> ports = new LinkedHashSet<>();
  private final List<CheckerBuilder> checks = new ArrayList<>();
  private @Nullable InetAddress address;
  Types.Weight weight = new Types.Weight(WEIGHT, false);
  boolean used;

  private ProgramBuilder(Values global, String name, TextSpan at) {
    super(global, name, at);
    // What its checks inherit.
    set(DELAY_LOOP, Duration.ofSeconds(1));
    set(CONNECT_TIMEOUT, Duration.ofSeconds(1));
    set(DELAY_BEFORE_RETRY, Duration.ofSeconds(1));
    set(WARMUP, Duration.ZERO);
  }

  /** Adds the block to the outermost level. */
  public static void add(Block<ConfigurationBuilder> root) {
    root.block(KEYWORD, "NAME", TABLE, ProgramBuilder::open, (b, child, c) -> child.close(b, c))
        .since("sluice")
        .meaning(
            "A program on this machine, such as nginx, whose health checks change priorities.");
  }

  private static @Nullable ProgramBuilder open(ConfigurationBuilder config, Args args) {
    Word name = BlockNames.claim(config.programs.keySet(), args, KEYWORD);
    return name == null ? null : new ProgramBuilder(config.global, name.text(), name.at());
  }

  private void ports(Long first, Args args) {
    ports.add(first.intValue());
    for (Word word : args.rest()) {
      Long port = Types.integer(args, word, 1, 65535);
      if (port != null) {
        ports.add(port.intValue());
      }
    }
  }

  private void close(ConfigurationBuilder config, Context context) {
    if (ports.isEmpty()) {
      BlockNames.leftOut(context, this, at, KEYWORD + " " + name, "port");
    } else {
      config.programs.put(name, this);
    }
  }

  /** In a cluster: a program that listens on loopback alone serves no client. */
  public void defaultAddress(InetAddress director, Context context) {
    if (address == null && context.useDefault(this, "address", Addresses.text(director))) {
      address = director;
    }
  }

  /** The programs that something tracks. */
  public static List<TrackProgram> build(
      ConfigurationBuilder config,
      List<VrrpInstance> instances,
      List<VrrpSyncGroup> groups,
      CheckerCompletion completion,
      Context context) {
    List<TrackProgram> all = new ArrayList<>();
    for (ProgramBuilder b : config.programs.values()) {
      List<VrrpInstance> tracking =
          instances.stream().filter(instance -> b.moves(instance, groups)).toList();
      if (!b.used) {
        b.reportUnused(config, context);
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
    InetAddress to = Objects.requireNonNullElse(address, LOOPBACK);
    var target = CheckTarget.ofProgram(to, ports.getFirst(), virtual);
    List<Checker> written = completion.complete(checks, target).checkers();
    if (!written.isEmpty()) {
      return written;
    }
    List<CheckerBuilder> automatic =
        ports.stream().map(port -> AutomaticChecks.ofProgram(this, port, context)).toList();
    return completion.complete(automatic, target).checkers();
  }

  private void reportUnused(ConfigurationBuilder config, Context context) {
    boolean late = config.askedTooEarly.contains(KEYWORD + " " + name);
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

  static {
    TABLE
        .rowAt("port", Types.longInteger(1, 65535), ProgramBuilder::ports)
        .since("sluice")
        .meaning(
            "Its ports, one or more. Required. If the block has no check, each gets a TCP_CHECK"
                + " with any_answer; written checks connect to the first.");
    TABLE
        .row("address", Types.address(), (b, v) -> b.address = v)
        .since("sluice")
        .standard("the director's in a cluster, else 127.0.0.1")
        .meaning("The address that its checks connect to.");
    TABLE
        .row("weight", Types.weight(253), (b, v) -> b.weight = v)
        .since("sluice")
        .standard(String.valueOf(WEIGHT))
        .meaning("Added to the priority while it is up (positive) or down (negative); 0: a FAULT.");
    CheckerTables.ofProgram(TABLE, (b, check) -> b.checks.add(check));
  }
}
