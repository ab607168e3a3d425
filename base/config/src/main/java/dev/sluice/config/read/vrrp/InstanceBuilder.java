package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.read.track.DefinedTrackers;
import dev.sluice.config.read.track.Trackers;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** {@code vrrp_instance} while it is read. */
public final class InstanceBuilder extends BlockValues {
  final Values global;
  final Trackers trackers;

  /** In a cluster: its adverts use the interface that has the director's address. */
  boolean onDirectorInterface;

  final List<VirtualAddress> addresses = new ArrayList<>();
  final List<VirtualAddress> excluded = new ArrayList<>();
  final Set<String> seenAddresses = new HashSet<>();
  final List<InetAddress> repeated = new ArrayList<>();

  /** Addresses whose lines have a fault, for which keepalived leaves them out. */
  final List<VirtualAddress> disputed = new ArrayList<>();

  final List<UnicastPeer> peers = new ArrayList<>();
  final List<Word> peerWords = new ArrayList<>();

  /** The last line that asks for unicast. */
  @Nullable TextSpan unicastAt;

  /** The last line that asks for a device of its own. */
  @Nullable TextSpan vmacAt;

  @Nullable HmacBuilder hmac;

  InstanceBuilder(Values global, DefinedTrackers defined, String name, TextSpan at) {
    super(global, name, at);
    this.global = global;
    this.trackers = new Trackers(defined, name);
  }
}
