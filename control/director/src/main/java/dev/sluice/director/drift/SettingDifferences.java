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

/** Compares two lists of settings. Pure. */
final class SettingDifferences {
  private static final Comparator<Difference> ORDER =
      Comparator.comparing(Difference::service)
          .thenComparing(Difference::real, Comparator.nullsFirst(Comparator.naturalOrder()))
          .thenComparing(Difference::setting);

  private SettingDifferences() {}

  private record Name(String service, String real, String setting) {}

  /** The differences, sorted. A service that one side lacks is a single one. */
  static List<Difference> between(List<Setting> ours, List<Setting> theirs) {
    Map<Name, String> here = byName(ours);
    Map<Name, String> there = byName(theirs);
    Set<Name> names = new HashSet<>(here.keySet());
    names.addAll(there.keySet());
    List<Difference> found = new ArrayList<>();
    for (Name name : names) {
      var whole = new Name(name.service, "", ComparedService.SERVICE);
      if (!Objects.equals(here.get(name), there.get(name))
          && (name.equals(whole) || (here.containsKey(whole) && there.containsKey(whole)))) {
        String real = name.real.isEmpty() ? null : name.real;
        found.add(
            new Difference(name.service, real, name.setting, here.get(name), there.get(name)));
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
