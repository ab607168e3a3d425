package dev.sluice.config.model.service;

import dev.sluice.config.model.check.ClientCertificate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The top-level blocks that all virtual servers share: {@code virtual_server_group}, {@code
 * lvs_settings} and {@code SSL}.
 *
 * @param settings the lines of {@code lvs_settings}
 * @param nativeXdp the interfaces that the {@code native_xdp} lines of {@code lvs_settings} name
 * @param clientCertificate the {@code SSL} block, or null if there is none
 */
public record LvsDefs(
    List<VirtualServerGroup> groups,
    List<LvsSetting> settings,
    List<String> nativeXdp,
    @Nullable ClientCertificate clientCertificate) {
  private static final LvsDefs NONE = new LvsDefs(List.of(), List.of(), List.of(), null);

  public LvsDefs {
    groups = List.copyOf(groups);
    settings = List.copyOf(settings);
    nativeXdp = List.copyOf(nativeXdp);
  }

  public static LvsDefs none() {
    return NONE;
  }
}
