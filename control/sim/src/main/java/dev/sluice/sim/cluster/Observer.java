package dev.sluice.sim.cluster;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.vrrp.machine.Action;
import java.net.InetAddress;
import java.util.function.Consumer;

/** Sees what happens in a cluster. It must not act at once: use {@link Cluster#at}. */
public interface Observer {

  /** An action of a VRRP instance, before it is carried out. */
  default void vrrp(Machine machine, String instance, Action action) {}

  /** An instance has read an advert. */
  default void heard(Machine to, String instance, Machine from, int priority) {}

  /** An instance has dropped an advert. */
  default void refused(Machine to, String instance, Machine from, String why) {}

  /** A BFD session with another machine has timed out. */
  default void bfdTimedOut(Machine machine, Machine neighbour) {}

  /** An input of the director, before it gets it. */
  default void input(Machine machine, Input input) {}

  /** An effect of the director, before it is carried out. */
  default void effect(Machine machine, Effect effect) {}

  /** A director has applied an operator's runtime change; {@code local}: with {@code --local}. */
  default void changed(Machine machine, ServiceChange change, boolean local) {}

  /** The director has nothing more to do at this moment. */
  default void settled(Machine machine) {}

  /** {@link Machine#announced} has changed. */
  default void routesChanged(Machine machine) {}

  /** An address of VRRP has left the kernel. */
  default void addressRemoved(Machine machine, InetAddress address) {}

  /** The machine tells its neighbours that it has an address. */
  default void gratuitousArp(Machine machine, InetAddress address) {}

  /** A connection leaves for a peer. */
  default void sent(Machine from, Machine to, SharedConnection connection) {}

  /** The record of a new connection has reached the socket of the daemon that asked for it. */
  default void recordArrived(Machine at, SharedConnection record) {}

  /** That daemon has entered it into its plane, or else discarded it. */
  default void recordRead(Machine at, SharedConnection record, boolean entered) {}

  /** A director calls the provider of a floating address, which may answer later. */
  default void called(Machine machine, Effect.CallProvider call, Consumer<ProviderAnswer> answer) {}
}
