package dev.sluice.daemon.override;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ServiceBlock;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.ServerNotification;
import dev.sluice.config.model.service.VirtualServer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * The {@code virtual_server} blocks of one request. They are parsed on the client's thread, so the
 * core thread never waits for the parser.
 */
public final class AddedBlocks {
  private static final System.Logger LOG = System.getLogger(AddedBlocks.class.getName());
  private static final String NAME = "the added block";

  private final Map<String, ServiceBlock> byText = new HashMap<>();

  private AddedBlocks() {}

  /** Parses the blocks of these changes. */
  public static AddedBlocks parse(ServiceChanges request) {
    var blocks = new AddedBlocks();
    for (ServiceChange change : request.changes()) {
      String text = change.block();
      if (text != null) {
        blocks.byText.computeIfAbsent(text, _ -> ServiceBlock.parse(NAME, text));
      }
    }
    return blocks;
  }

  /**
   * The service of one of the request's blocks.
   *
   * @param ipvs whether the kernel's IPVS forwards
   * @throws IllegalArgumentException with the reason why the block is refused
   */
  VirtualServer service(String text, boolean ipvs) {
    return service(Objects.requireNonNull(byText.get(text)), ipvs);
  }

  private static VirtualServer service(ServiceBlock block, boolean ipvs) {
    return switch (block) {
      case ServiceBlock.Refused(String reason) -> throw new IllegalArgumentException(reason);
      case ServiceBlock.Accepted(var _, String reason) when ipvs && reason != null ->
          throw new IllegalArgumentException(reason);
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
      return service(block, false);
    }
    VirtualServer service =
        service(ServiceBlock.parseTrusted(NAME, text, ConfigEnvironment.ofThisMachine()), false);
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
