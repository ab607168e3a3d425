package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.read.track.DefinedTrackers;
import dev.sluice.config.read.track.TrackerReferences;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the parsed values, addresses, peers and trackers of one {@code vrrp_instance} block.
 * {@link VrrpInstanceResolver} turns it into the model after the file has been parsed. Only the
 * loading thread uses it.
 */
public final class VrrpInstanceBuilder extends BlockValues {
  final ParsedValues global;
  final TrackerReferences trackers;

  /**
   * Whether the instance is part of a cluster and sends its adverts on the interface that has the
   * director's address.
   */
  boolean onDirectorInterface;

  /** The interface of the VIPs if adverts have a second path there, or null. */
  @Nullable String secondPath;

  final List<VirtualAddress> addresses = new ArrayList<>();
  final List<VirtualAddress> excluded = new ArrayList<>();
  final Set<String> seenAddresses = new HashSet<>();
  final List<InetAddress> repeated = new ArrayList<>();

  /**
   * The addresses whose lines have an error for which keepalived would drop them. sluice still
   * configures them, but leaves them out of adverts unless the instance has no other address.
   */
  final List<VirtualAddress> addressesWithErrors = new ArrayList<>();

  final List<UnicastPeer> peers = new ArrayList<>();
  final List<ConfigToken> peerTokens = new ArrayList<>();

  /** The location of the last line that requests unicast, or null. */
  @Nullable TextSpan unicastAt;

  /** The location of the last line that requests a macvlan or ipvlan device, or null. */
  @Nullable TextSpan vmacAt;

  @Nullable AdvertHmacBuilder hmac;

  VrrpInstanceBuilder(ParsedValues global, DefinedTrackers defined, String name, TextSpan at) {
    super(global, name, at);
    this.global = global;
    this.trackers = new TrackerReferences(defined, name);
  }
}
