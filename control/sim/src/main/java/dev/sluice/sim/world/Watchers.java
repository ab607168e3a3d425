package dev.sluice.sim.world;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Order;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.vrrp.machine.Action;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Passes everything on to several watchers, in their order. */
final class Watchers implements Watcher {
  private Watcher[] all = {};

  void add(Watcher watcher) {
    all = Arrays.copyOf(all, all.length + 1);
    all[all.length - 1] = watcher;
  }

  @Override
  public void session(Machine machine, boolean established) {
    for (Watcher watcher : all) {
      watcher.session(machine, established);
    }
  }

  @Override
  public void rerouted() {
    for (Watcher watcher : all) {
      watcher.rerouted();
    }
  }

  @Override
  public void refused(Machine to, String instance, Machine from, String why) {
    for (Watcher watcher : all) {
      watcher.refused(to, instance, from, why);
    }
  }

  @Override
  public void bfdTimedOut(Machine machine, Machine neighbour) {
    for (Watcher watcher : all) {
      watcher.bfdTimedOut(machine, neighbour);
    }
  }

  @Override
  public void vrrp(Machine machine, String instance, Action action) {
    for (Watcher watcher : all) {
      watcher.vrrp(machine, instance, action);
    }
  }

  @Override
  public void heard(Machine to, String instance, Machine from, int priority) {
    for (Watcher watcher : all) {
      watcher.heard(to, instance, from, priority);
    }
  }

  @Override
  public void effect(Machine machine, Effect effect) {
    for (Watcher watcher : all) {
      watcher.effect(machine, effect);
    }
  }

  @Override
  public void input(Machine machine, Input input) {
    for (Watcher watcher : all) {
      watcher.input(machine, input);
    }
  }

  @Override
  public void routesChanged(Machine machine) {
    for (Watcher watcher : all) {
      watcher.routesChanged(machine);
    }
  }

  @Override
  public void addressRemoved(Machine machine, InetAddress address) {
    for (Watcher watcher : all) {
      watcher.addressRemoved(machine, address);
    }
  }

  @Override
  public void gratuitousArp(Machine machine, InetAddress address) {
    for (Watcher watcher : all) {
      watcher.gratuitousArp(machine, address);
    }
  }

  @Override
  public void sent(Machine from, Machine to, SharedConnection connection) {
    for (Watcher watcher : all) {
      watcher.sent(from, to, connection);
    }
  }

  @Override
  public void recordArrived(Machine at, SharedConnection record) {
    for (Watcher watcher : all) {
      watcher.recordArrived(at, record);
    }
  }

  @Override
  public void recordRead(Machine at, SharedConnection record, boolean entered) {
    for (Watcher watcher : all) {
      watcher.recordRead(at, record, entered);
    }
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    for (Watcher watcher : all) {
      if (fault.mustNotMatter()) {
        watcher.harmlessFault(fault, begins);
      } else {
        watcher.fault(fault, begins);
      }
    }
  }

  @Override
  public void ordered(Machine machine, int number, Order order) {
    for (Watcher watcher : all) {
      watcher.ordered(machine, number, order);
    }
  }

  @Override
  public void answered(Machine machine, int number, Order.Outcome outcome) {
    for (Watcher watcher : all) {
      watcher.answered(machine, number, outcome);
    }
  }

  @Override
  public void moved(Connection connection, @Nullable Machine from) {
    for (Watcher watcher : all) {
      watcher.moved(connection, from);
    }
  }

  @Override
  public void forwarded(Connection connection, Machine by) {
    for (Watcher watcher : all) {
      watcher.forwarded(connection, by);
    }
  }

  @Override
  public void lost(Loss loss) {
    for (Watcher watcher : all) {
      watcher.lost(loss);
    }
  }

  @Override
  public void changed(Machine machine, ServiceChange change, boolean local) {
    for (Watcher watcher : all) {
      watcher.changed(machine, change, local);
    }
  }

  @Override
  public void called(Machine machine, Effect.CallProvider call, Consumer<ProviderAnswer> answer) {
    for (Watcher watcher : all) {
      watcher.called(machine, call, answer);
    }
  }

  @Override
  public void settled(Machine machine) {
    for (Watcher watcher : all) {
      watcher.settled(machine);
    }
  }

  @Override
  public void reportedUp(Machine machine, int server, long since) {
    for (Watcher watcher : all) {
      watcher.reportedUp(machine, server, since);
    }
  }
}
