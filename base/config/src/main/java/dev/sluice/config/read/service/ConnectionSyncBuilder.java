package dev.sluice.config.read.service;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.FileFacts;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.global.Cluster.Director;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.address.LinkLocalLint;
import dev.sluice.config.read.cluster.Member;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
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

/** {@code connection_sync} while it is read, and its table. */
public final class ConnectionSyncBuilder extends BlockValues {
  public static final Block<ConnectionSyncBuilder> TABLE = Block.named("connection_sync");

  private static final Setting<Path> KEY =
      TABLE
          .value("key", Types.file())
          .absentIsError()
          .since("sluice")
          .meaning(
              "The key that all directors of the cluster share, made by sluice sync-key. Required.");

  private static final Setting<InetAddress> PEER =
      TABLE
          .value(
              "peer",
              Types.samples(
                  Types.address(),
                  List.of("192.0.2.11", "2001:db8::11"),
                  List.of("224.0.0.18", "x")),
              ConnectionSyncBuilder::peer)
          .standard("each unicast_peer of the VRRP instances")
          .absentIsError()
          .since("sluice")
          .meaning(
              "Another director; may be repeated. These lines replace the directors of a cluster block, so list those too.");

  private static final Setting<Integer> PORT =
      TABLE
          .value("port", Types.integer(1, 65535))
          .byDefault(8849)
          .absentIsError()
          .since("sluice")
          .meaning(
              "The port for TCP, and for the UDP sync datagrams and copies of adverts; the same on every director.");

  private static final Setting<Duration> SYNC_WAIT =
      TABLE
          .value("sync_wait", Types.seconds("0", "3600"))
          .byDefault(Duration.ofSeconds(10))
          .absentIsError()
          .since("sluice")
          .meaning(
              "Maximum time to wait for the peers' connections and for a recheck of dead servers,"
                  + " before preempting a MASTER or announcing an address, and after a split brain. While a serving peer's connections keep arriving, the wait to preempt or announce starts again.");

  private static final Setting<Boolean> SHARE_CHANGES =
      TABLE
          .value("share_changes", Types.optionalBool())
          .byDefault(false)
          .standard("")
          .absentIsError()
          .since("sluice")
          .meaning(
              "Runtime overrides, such as drain and set, apply on all directors that have this line.");

  public ConnectionSyncBuilder(TextSpan at) {
    super(null, at);
  }

  /** Completes the block for a cluster, and returns the key that applies. */
  public Path applyDefaults(
      Member member, List<Director> directors, Path key, TextSpan keyAt, Context context) {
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

  /** A peer on another link of this machine may be a director's second address. */
  private void lintOmitted(List<Director> directors, Member member, Context context) {
    List<InetAddress> peers = all(PEER);
    boolean ownNetwork =
        context.environment().ownAddresses().stream()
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

  /** What it says; null, with a warning, when it says too little to begin. */
  public @Nullable ConnectionSync build(List<VrrpInstance> instances, Context context) {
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
    judgeFile(key, context);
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
    } else if (others.stream().allMatch(context.environment()::isOwn)) {
      // With other peers it is left out: one file may serve all directors.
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

  private void judgeFile(Path file, Context context) {
    ConfigEnvironment machine = context.environment();
    FileFacts facts = machine.file(file);
    if (!facts.regular()) {
      context
          .diagnostics()
          .lint(
              valueAt(KEY),
              LoadResult.NO_SYNC_KEY,
              facts.exists() ? file + " is not a file" : "there is no key file " + file,
              "no connection is shared",
              "on one director: sluice sync-key " + file + "; then copy it to the others");
    } else if (machine.othersMayRead(file)) {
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

  private @Nullable InetAddress peer(InetAddress address, Args args) {
    if (address.isAnyLocalAddress() || address.isMulticastAddress()) {
      args.invalid(
          args.words().get(1),
          "not-a-host",
          Addresses.text(address) + " is not the address of one machine",
          "the address of another director");
      return null;
    }
    LinkLocalLint.lint(args.diagnostics(), args.words().get(1).at(), "peer", address);
    return address;
  }
}
