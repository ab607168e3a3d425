package dev.sluice.sim.world;

import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.vrrp.machine.VrrpAction;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Forwards each simulation event to all registered {@link SimulationWatcher}s, in the order of
 * their registration. The {@link SimulatedWorld} passes it to the cluster as its only observer. A
 * fault that must have no effect is forwarded as {@link #harmlessFault} instead of {@link #fault}.
 */
final class CompositeSimulationWatcher implements SimulationWatcher {
  private SimulationWatcher[] all = {};

  void add(SimulationWatcher watcher) {
    all = Arrays.copyOf(all, all.length + 1);
    all[all.length - 1] = watcher;
  }

  @Override
  public void bgpSessionChanged(SimulatedHost host, boolean established) {
    for (SimulationWatcher watcher : all) {
      watcher.bgpSessionChanged(host, established);
    }
  }

  @Override
  public void rerouted() {
    for (SimulationWatcher watcher : all) {
      watcher.rerouted();
    }
  }

  @Override
  public void advertDropped(SimulatedHost to, String instance, SimulatedHost from, String why) {
    for (SimulationWatcher watcher : all) {
      watcher.advertDropped(to, instance, from, why);
    }
  }

  @Override
  public void bfdTimedOut(SimulatedHost host, SimulatedHost neighbour) {
    for (SimulationWatcher watcher : all) {
      watcher.bfdTimedOut(host, neighbour);
    }
  }

  @Override
  public void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {
    for (SimulationWatcher watcher : all) {
      watcher.onVrrpAction(host, instance, action);
    }
  }

  @Override
  public void advertReceived(SimulatedHost to, String instance, SimulatedHost from, int priority) {
    for (SimulationWatcher watcher : all) {
      watcher.advertReceived(to, instance, from, priority);
    }
  }

  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    for (SimulationWatcher watcher : all) {
      watcher.effect(host, effect);
    }
  }

  @Override
  public void input(SimulatedHost host, DirectorInput input) {
    for (SimulationWatcher watcher : all) {
      watcher.input(host, input);
    }
  }

  @Override
  public void routesChanged(SimulatedHost host) {
    for (SimulationWatcher watcher : all) {
      watcher.routesChanged(host);
    }
  }

  @Override
  public void addressRemoved(SimulatedHost host, InetAddress address) {
    for (SimulationWatcher watcher : all) {
      watcher.addressRemoved(host, address);
    }
  }

  @Override
  public void gratuitousArp(SimulatedHost host, InetAddress address) {
    for (SimulationWatcher watcher : all) {
      watcher.gratuitousArp(host, address);
    }
  }

  @Override
  public void connectionSynced(SimulatedHost from, SimulatedHost to, SyncedConnection connection) {
    for (SimulationWatcher watcher : all) {
      watcher.connectionSynced(from, to, connection);
    }
  }

  @Override
  public void recordArrived(SimulatedHost at, SyncedConnection record) {
    for (SimulationWatcher watcher : all) {
      watcher.recordArrived(at, record);
    }
  }

  @Override
  public void recordRead(SimulatedHost at, SyncedConnection record, boolean entered) {
    for (SimulationWatcher watcher : all) {
      watcher.recordRead(at, record, entered);
    }
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    for (SimulationWatcher watcher : all) {
      if (fault.mustNotMatter()) {
        watcher.harmlessFault(fault, begins);
      } else {
        watcher.fault(fault, begins);
      }
    }
  }

  @Override
  public void commandSubmitted(SimulatedHost host, int number, HandoverCommand command) {
    for (SimulationWatcher watcher : all) {
      watcher.commandSubmitted(host, number, command);
    }
  }

  @Override
  public void commandCompleted(SimulatedHost host, int number, HandoverCommand.Outcome outcome) {
    for (SimulationWatcher watcher : all) {
      watcher.commandCompleted(host, number, outcome);
    }
  }

  @Override
  public void moved(SimulatedClientConnection connection, @Nullable SimulatedHost from) {
    for (SimulationWatcher watcher : all) {
      watcher.moved(connection, from);
    }
  }

  @Override
  public void forwarded(SimulatedClientConnection connection, SimulatedHost by) {
    for (SimulationWatcher watcher : all) {
      watcher.forwarded(connection, by);
    }
  }

  @Override
  public void lost(ClientPacketLoss loss) {
    for (SimulationWatcher watcher : all) {
      watcher.lost(loss);
    }
  }

  @Override
  public void overrideApplied(SimulatedHost host, ServiceChange change, boolean local) {
    for (SimulationWatcher watcher : all) {
      watcher.overrideApplied(host, change, local);
    }
  }

  @Override
  public void providerCalled(
      SimulatedHost host, DirectorEffect.CallProvider call, Consumer<FloatingIpResponse> answer) {
    for (SimulationWatcher watcher : all) {
      watcher.providerCalled(host, call, answer);
    }
  }

  @Override
  public void settled(SimulatedHost host) {
    for (SimulationWatcher watcher : all) {
      watcher.settled(host);
    }
  }

  @Override
  public void reportedUp(SimulatedHost host, int server, long since) {
    for (SimulationWatcher watcher : all) {
      watcher.reportedUp(host, server, since);
    }
  }
}
