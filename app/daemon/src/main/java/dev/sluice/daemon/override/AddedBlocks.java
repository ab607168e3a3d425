package dev.sluice.daemon.override;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ServiceBlock;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.ServerNotification;
import dev.sluice.config.model.service.VirtualServer;

/** Reads the stored {@code virtual_server} blocks of added services. */
final class AddedBlocks {
  private static final System.Logger LOG = System.getLogger(AddedBlocks.class.getName());
  private static final String NAME = "the added block";

  private AddedBlocks() {}

  private static VirtualServer service(ServiceBlock block) {
    return switch (block) {
      case ServiceBlock.Refused(String reason) -> throw new IllegalArgumentException(reason);
      case ServiceBlock.Accepted accepted -> accepted.service();
    };
  }

  /**
   * The service of a block in the state directory. Earlier releases accepted more than we do, and
   * an upgrade must not remove a running service.
   *
   * @throws IllegalArgumentException when no release would have accepted it
   */
  static VirtualServer stored(String text) {
    ServiceBlock block = ServiceBlock.parse(NAME, text);
    if (!(block instanceof ServiceBlock.Refused(String reason))) {
      return service(block);
    }
    VirtualServer service =
        service(ServiceBlock.parseTrusted(NAME, text, ConfigEnvironment.ofThisMachine()));
    if (hasScripts(service)) {
      throw new IllegalArgumentException(
          "the added block has scripts, which the daemon only takes from the configuration file");
    }
    LOG.log(
        System.Logger.Level.WARNING,
        "{0} was added under an earlier release and stays active, but could not be added again: {1}",
        service.key(),
        reason);
    return service;
  }

  private static boolean hasScripts(VirtualServer service) {
    return hasScripts(service.notification())
        || service.realServers().stream()
            .anyMatch(r ->
                hasScripts(r.notification())
                    || r.checkers().stream().anyMatch(c -> c instanceof Checker.Misc));
  }

  private static boolean hasScripts(ServerNotification of) {
    return of.up() != null || of.down() != null;
  }
}
