package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.BasicServiceKeywords.AUTO_CHECK;

import dev.sluice.config.LoadResult;
import dev.sluice.config.model.service.ServiceMemory;
import dev.sluice.config.model.service.VirtualServerGroup;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.text.ReadBudget;
import java.math.BigInteger;

/** Charges the {@link ReadBudget} for what services need at runtime, beyond their lines. */
public final class ServiceBudget {
  private ServiceBudget() {}

  /** Charges for a server and its checks, including the one that {@code auto_check} will add. */
  static void chargeServer(VirtualServerBuilder service, RealServerBuilder server) {
    int checks =
        Math.max(server.checkers().size(), service.get(AUTO_CHECK, service.inCluster) ? 1 : 0);
    // The charges for the server's lines cover what a reload needs in addition.
    service.budget.charge(
        ServiceMemory.atRest(ServiceMemory.SERVER_BYTES + checks * ServiceMemory.CHECK_BYTES));
  }

  /**
   * Leaves out the virtual servers whose group does not fit. Each entry of a group becomes a
   * service with all servers, so a few lines can stand for millions of servers.
   */
  public static void dropOversizedGroups(ConfigurationBuilder config, ParseContext context) {
    ReadBudget budget = context.budget();
    config.virtualServers.removeIf(b -> {
      ServiceGroupBuilder group =
          b.head instanceof VirtualServerBuilder.Head.Group(String name)
              ? config.serverGroups.get(name)
              : null;
      if (group == null) {
        return false;
      }
      long services =
          group.build().size().min(BigInteger.valueOf(VirtualServerGroup.MAX_SERVICES)).longValue();
      long further = Math.max(0, services - 1);
      long bytes = ServiceMemory.unchecked(further, further * b.reals.size());
      if (budget.fits(bytes)) {
        budget.charge(bytes);
        return false;
      }
      context
          .diagnostics()
          .error(
              b.at,
              LoadResult.TOO_LARGE,
              budget.doesNotFit(
                  "virtual_server %s, which stands for %d services with %d servers in all,"
                      .formatted(b.label(), services, services * b.reals.size())),
              "a reload refuses the file, and a start leaves this block out",
              "a firewall mark with 'match' is one service for many addresses and ports");
      return true;
    });
  }
}
