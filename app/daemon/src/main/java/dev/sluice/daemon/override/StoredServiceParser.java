package dev.sluice.daemon.override;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ParsedServiceBlock;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.ServerNotification;
import dev.sluice.config.model.service.VirtualServer;

/**
 * Parses the stored {@code virtual_server} block of a service that an operator has added at
 * runtime. {@link OverrideStore} calls the parser when the daemon starts and restores its runtime
 * overrides.
 */
final class StoredServiceParser {
  private static final System.Logger LOG = System.getLogger(StoredServiceParser.class.getName());
  private static final String SOURCE_NAME = "the added block";

  private StoredServiceParser() {}

  private static VirtualServer requireAccepted(ParsedServiceBlock block) {
    return switch (block) {
      case ParsedServiceBlock.Refused(String reason) -> throw new IllegalArgumentException(reason);
      case ParsedServiceBlock.Accepted accepted -> accepted.service();
    };
  }

  /**
   * Returns the service that a stored block defines. Earlier releases accepted more than this
   * release does, and an upgrade must not remove a running service. A block that would be refused
   * today is therefore accepted with a warning, unless it has scripts.
   *
   * @throws IllegalArgumentException if no release would have accepted the block
   */
  static VirtualServer parse(String text) {
    ParsedServiceBlock block = ParsedServiceBlock.parse(SOURCE_NAME, text);
    if (!(block instanceof ParsedServiceBlock.Refused(String reason))) {
      return requireAccepted(block);
    }
    VirtualServer service =
        requireAccepted(
            ParsedServiceBlock.parseTrusted(SOURCE_NAME, text, ConfigEnvironment.ofThisHost()));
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

  private static boolean hasScripts(ServerNotification notification) {
    return notification.up() != null || notification.down() != null;
  }
}
