package dev.sluice.sim.invariant;

import dev.sluice.director.port.Input;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.vrrp.machine.Action;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;

/** Remembers when each director was MASTER for each address. */
final class Masters extends Witness implements Watcher {
  private final List<Term> terms = new ArrayList<>();

  private static final class Term {
    final Machine master;
    final InetAddress address;
    final long from;
    long until = Time.NEVER;

    Term(Machine master, InetAddress address, long from) {
      this.master = master;
      this.address = address;
      this.from = from;
    }
  }

  Masters(World world) {
    super(world);
  }

  @Override
  public void vrrp(Machine machine, String instance, Action action) {
    if (action instanceof Action.AddAddresses) {
      machine.addresses(instance).forEach(it -> terms.add(new Term(machine, it, world.now())));
    } else if (action instanceof Action.RemoveAddresses || action instanceof Action.Ended) {
      end(machine, machine.addresses(instance));
    }
  }

  /** A new daemon: the terms of a killed one are over. */
  @Override
  public void input(Machine machine, Input input) {
    if (input instanceof Input.Restored) {
      end(machine, layout.virtualAddresses());
    }
  }

  /** Whether a director has been MASTER at any time since then. */
  boolean servedSince(Machine machine, InetAddress address, long since) {
    return terms.stream()
        .anyMatch(
            term -> term.master == machine && term.address.equals(address) && term.until > since);
  }

  /** Whether a director has been one of two masters at any time since then. */
  boolean hadRival(int director, InetAddress address, long since) {
    List<Term> late =
        terms.stream().filter(t -> t.address.equals(address) && t.until > since).toList();
    return late.stream()
        .filter(own -> own.master.index() == director)
        .anyMatch(own ->
            late.stream()
                .anyMatch(t -> t.master != own.master && t.from < own.until && own.from < t.until));
  }

  private void end(Machine machine, List<InetAddress> addresses) {
    for (Term term : terms) {
      if (term.master == machine && addresses.contains(term.address)) {
        term.until = Math.min(term.until, world.now());
      }
    }
  }

  /**
   * Whether a director had to send an address's connections all the time from {@code begin} to
   * {@code end}. A backup does not, even if a gateway still sends it clients.
   */
  boolean served(Machine machine, InetAddress address, long begin, long end) {
    return !layout.usesVrrp()
        || terms.stream()
            .filter(term -> term.master == machine && term.address.equals(address))
            .anyMatch(term -> term.from <= begin && term.until >= end);
  }
}
