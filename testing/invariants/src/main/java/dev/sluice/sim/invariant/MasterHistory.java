package dev.sluice.sim.invariant;

import dev.sluice.director.port.DirectorInput;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.vrrp.machine.VrrpAction;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * Records the periods in which each director was VRRP MASTER for each VIP. {@link PlacementExcuses}
 * and {@link CountableConnections} each keep an instance, on the simulation's thread, to find out
 * who had to sync a connection and whether two masters overlapped.
 */
final class MasterHistory extends AbstractChecker implements SimulationWatcher {
  private final List<Term> terms = new ArrayList<>();

  private static final class Term {
    final SimulatedHost master;
    final InetAddress address;
    final long from;
    long until = SimulationTime.NEVER;

    Term(SimulatedHost master, InetAddress address, long from) {
      this.master = master;
      this.address = address;
      this.from = from;
    }
  }

  MasterHistory(SimulatedWorld world) {
    super(world);
  }

  @Override
  public void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {
    if (action instanceof VrrpAction.AddAddresses) {
      host.addresses(instance).forEach(it -> terms.add(new Term(host, it, world.now())));
    } else if (action instanceof VrrpAction.RemoveAddresses || action instanceof VrrpAction.Ended) {
      end(host, host.addresses(instance));
    }
  }

  /** Ends the periods of a killed daemon when a new daemon starts on its host. */
  @Override
  public void input(SimulatedHost host, DirectorInput input) {
    if (input instanceof DirectorInput.Restored) {
      end(host, layout.virtualAddresses());
    }
  }

  /** Whether a director has been MASTER at any time since then. */
  boolean servedSince(SimulatedHost host, InetAddress address, long since) {
    return terms.stream()
        .anyMatch(
            term -> term.master == host && term.address.equals(address) && term.until > since);
  }

  /** Whether a director has been one of two masters at any time since then. */
  boolean overlappedOtherMaster(int director, InetAddress address, long since) {
    List<Term> late =
        terms.stream().filter(t -> t.address.equals(address) && t.until > since).toList();
    return late.stream()
        .filter(own -> own.master.index() == director)
        .anyMatch(own ->
            late.stream()
                .anyMatch(t -> t.master != own.master && t.from < own.until && own.from < t.until));
  }

  private void end(SimulatedHost host, List<InetAddress> addresses) {
    for (Term term : terms) {
      if (term.master == host && addresses.contains(term.address)) {
        term.until = Math.min(term.until, world.now());
      }
    }
  }

  /**
   * Whether a director had to send an address's connections all the time from {@code begin} to
   * {@code end}. A backup does not, even if a gateway still sends it clients.
   */
  boolean served(SimulatedHost host, InetAddress address, long begin, long end) {
    return !layout.usesVrrp()
        || terms.stream()
            .filter(term -> term.master == host && term.address.equals(address))
            .anyMatch(term -> term.from <= begin && term.until >= end);
  }
}
