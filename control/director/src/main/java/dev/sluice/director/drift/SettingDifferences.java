package dev.sluice.director.drift;

import dev.sluice.api.config.DriftAnswer.Difference;
import dev.sluice.sync.ServiceDigests.Setting;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Computes the differences between this director's service settings and a peer's, which {@code
 * sluice diff --peer} shows. {@link DriftDetector} calls it when the peer has sent its settings. It
 * has no state.
 */
final class SettingDifferences {
  private static final Comparator<Difference> ORDER =
      Comparator.comparing(Difference::service)
          .thenComparing(Difference::real, Comparator.nullsFirst(Comparator.naturalOrder()))
          .thenComparing(Difference::setting);

  private SettingDifferences() {}

  private record Name(String service, String real, String setting) {}

  /**
   * Returns the differences, sorted by service, server and setting. A service that one side lacks
   * counts as a single difference.
   */
  static List<Difference> between(List<Setting> localSettings, List<Setting> remoteSettings) {
    Map<Name, String> local = byName(localSettings);
    Map<Name, String> remote = byName(remoteSettings);
    Set<Name> names = new HashSet<>(local.keySet());
    names.addAll(remote.keySet());
    List<Difference> found = new ArrayList<>();
    for (Name name : names) {
      // Each service has one entry that only says that it exists. An empty server name means the
      // service itself.
      var presence = new Name(name.service, "", NormalizedServiceSettings.SERVICE);
      if (!Objects.equals(local.get(name), remote.get(name))
          && (name.equals(presence)
              || (local.containsKey(presence) && remote.containsKey(presence)))) {
        String real = name.real.isEmpty() ? null : name.real;
        found.add(
            new Difference(name.service, real, name.setting, local.get(name), remote.get(name)));
      }
    }
    found.sort(ORDER);
    return found;
  }

  private static Map<Name, String> byName(List<Setting> settings) {
    Map<Name, String> all = HashMap.newHashMap(settings.size());
    settings.forEach(s -> all.put(new Name(s.service(), s.real(), s.name()), s.value()));
    return all;
  }
}
