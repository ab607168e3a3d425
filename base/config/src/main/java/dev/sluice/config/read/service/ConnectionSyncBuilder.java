package dev.sluice.config.read.service;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.FileSecurityFacts;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.global.Cluster.Director;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.address.LinkLocalLint;
import dev.sluice.config.read.cluster.LocalDirector;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of the {@code connection_sync} block, collects their values, and builds the
 * {@link ConnectionSync} model. Connection sync copies connections to the other directors, so that
 * they survive a failover.
 *
 * <p>Without {@code peer} lines, the peers are the other directors of the {@code cluster} block, or
 * else the unicast peers of the VRRP instances.
 */
public final class ConnectionSyncBuilder extends BlockValues {
  public static final KeywordTable<ConnectionSyncBuilder> TABLE =
      KeywordTable.named("connection_sync");

  private static final Setting<Path> KEY =
      TABLE
          .value("key", ValueTypes.file())
          .absentIsError()
          .since("sluice")
          .meaning(
              "The key that all directors of the cluster share, made by sluice sync-key. Required.");

  private static final Setting<InetAddress> PEER =
      TABLE
          .value(
              "peer",
              ValueTypes.withExamples(
                  ValueTypes.address(),
                  List.of("192.0.2.11", "2001:db8::11"),
                  List.of("224.0.0.18", "x")),
              ConnectionSyncBuilder::peer)
          .defaultText("each unicast_peer of the VRRP instances")
          .absentIsError()
          .since("sluice")
          .meaning("Another director with which this director syncs; may be repeated.");

  private static final Setting<Integer> PORT =
      TABLE
          .value("port", ValueTypes.integer(1, 65535))
          .byDefault(8849)
          .absentIsError()
          .since("sluice")
          .meaning(
              "The port for TCP, and for the UDP sync datagrams and copies of adverts; the same on every director.");

  private static final Setting<Duration> SYNC_WAIT =
      TABLE
          .value("sync_wait", ValueTypes.seconds("0", "3600"))
          .byDefault(Duration.ofSeconds(10))
          .absentIsError()
          .since("sluice")
          .meaning(
              "Maximum time to wait for the peers' connections and for a recheck of dead servers,"
                  + " before preempting a MASTER or announcing an address, and after a split brain. While a serving peer's connections keep arriving, the wait to preempt or announce starts again.");

  private static final Setting<Boolean> SHARE_CHANGES =
      TABLE
          .value("share_changes", ValueTypes.optionalBool())
          .byDefault(false)
          .absentIsError()
          .since("sluice")
          .meaning(
              "Runtime overrides, such as drain and set, apply on all directors that have this line.");

  public ConnectionSyncBuilder(TextSpan at) {
    super(null, at);
  }

  /**
   * Applies the defaults of the {@code cluster} block for the key, the peers and {@code
   * share_changes}. Returns the path of the key file that applies.
   */
  public Path applyDefaults(
      LocalDirector member,
      List<Director> directors,
      Path key,
      TextSpan keyAt,
      ParseContext context) {
    if (!has(KEY) && context.useDefault(this, KEY.name(), "\"" + key + "\"")) {
      set(KEY, key, keyAt);
    }
    if (has(PEER)) {
      lintOmitted(directors, member, context);
    } else {
      for (InetAddress peer : member.others()) {
        if (context.useDefault(this, PEER.name(), PEER.text(peer))) {
          set(PEER, peer);
        }
      }
    }
    context.useDefault(this, SHARE_CHANGES, true);
    return get(KEY, key);
  }

  private TextSpan peerAt() {
    return Objects.requireNonNullElse(valueAt(PEER), at);
  }

  /**
   * Reports directors that the {@code peer} lines omit. This is only an info if a peer is on
   * another link of this host, because that peer may be a director's second address.
   */
  private void lintOmitted(List<Director> directors, LocalDirector member, ParseContext context) {
    List<InetAddress> peers = all(PEER);
    boolean ownNetwork =
        context.environment().hostAddresses().stream()
            .filter(own -> !own.isOnLink(member.address()))
            .anyMatch(own -> peers.stream().anyMatch(own::isOnLink));
    List<Director> omitted =
        directors.stream()
            .filter(d -> member.others().contains(d.address()) && !peers.contains(d.address()))
            .toList();
    if (omitted.isEmpty()) {
      return;
    }
    String message =
        "the peer lines replace the directors of the cluster block, and omit "
            + omitted.stream().map(Director::toString).collect(Collectors.joining(", "));
    String consequence =
        "a takeover from there breaks all connections, unless a peer line has another address of that director";
    String remedy =
        "list every director: "
            + directors.stream()
                .filter(d -> !peers.contains(d.address()))
                .map(d -> "peer " + Addresses.text(d.address()))
                .collect(Collectors.joining(", "));
    if (ownNetwork) {
      context.diagnostics().info(peerAt(), "omitted-sync-peer", message, consequence, remedy);
    } else {
      context.diagnostics().lint(peerAt(), "omitted-sync-peer", message, consequence, remedy);
    }
  }

  /** Builds the model. Returns null, with a warning, if the block has no key. */
  public @Nullable ConnectionSync build(List<VrrpInstance> instances, ParseContext context) {
    Path key = find(KEY);
    if (key == null) {
      context
          .diagnostics()
          .lint(
              at,
              LoadResult.NO_SYNC_KEY,
              "connection_sync" + context.hasNo(this, "key"),
              "no connection is shared",
              "make a key file by 'sluice sync-key /etc/sluice/sync.key', copy it to every"
                  + " director, and name it here: key /etc/sluice/sync.key");
      return null;
    }
    validateKeyFile(key, context);
    Set<InetAddress> others = new LinkedHashSet<>(all(PEER));
    if (others.isEmpty()) {
      for (VrrpInstance instance : instances) {
        instance.transport().unicastPeers().stream().map(UnicastPeer::address).forEach(others::add);
      }
    }
    if (others.isEmpty()) {
      context
          .diagnostics()
          .lint(
              at,
              "no-sync-peer",
              "connection_sync"
                  + context.hasNo(this, "peer")
                  + ", and no VRRP instance has a unicast_peer",
              "no other director receives connections",
              "peer ADDRESS, for each of the other directors");
    } else if (others.stream().allMatch(context.environment()::isHostAddress)) {
      // This host's address is harmless among other peers, because one file may serve all
      // directors.
      context
          .diagnostics()
          .lint(
              peerAt(),
              "own-sync-peer",
              "connection_sync has no peer but this machine: "
                  + Addresses.text(others.iterator().next()),
              "no connection is shared",
              "peer ADDRESS, for each of the other directors");
    }
    return new ConnectionSync(
        key, List.copyOf(others), get(PORT), get(SYNC_WAIT), get(SHARE_CHANGES));
  }

  private void validateKeyFile(Path file, ParseContext context) {
    ConfigEnvironment environment = context.environment();
    FileSecurityFacts facts = environment.file(file);
    if (!facts.regular()) {
      context
          .diagnostics()
          .lint(
              valueAt(KEY),
              LoadResult.NO_SYNC_KEY,
              facts.exists() ? file + " is not a file" : "there is no key file " + file,
              "no connection is shared",
              "on one director: sluice sync-key " + file + "; then copy it to the others");
    } else if (environment.othersMayRead(file)) {
      context
          .diagnostics()
          .lint(
              valueAt(KEY),
              "open-sync-key",
              "every user of this machine may read the key " + file,
              "anybody who has it can take part in the exchange of connections",
              "chmod 600 " + file);
    }
  }

  private @Nullable InetAddress peer(InetAddress address, LineArguments args) {
    if (address.isAnyLocalAddress() || address.isMulticastAddress()) {
      args.invalid(
          args.tokens().get(1),
          "not-a-host",
          Addresses.text(address) + " is not the address of one machine",
          "the address of another director");
      return null;
    }
    LinkLocalLint.lint(args.diagnostics(), args.tokens().get(1).at(), "peer", address);
    return address;
  }
}
