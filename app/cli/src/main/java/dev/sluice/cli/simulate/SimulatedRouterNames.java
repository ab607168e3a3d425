package dev.sluice.cli.simulate;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Derives the router names of {@code sluice simulate} from the configuration files: {@code a.conf}
 * gives {@code a}. Files with the same name are named after the nearest folder that differs, so
 * {@code left/keepalived.conf} gives {@code left}. If no folder differs, the names are numbered.
 */
final class SimulatedRouterNames {
  private SimulatedRouterNames() {}

  /** Returns a router name for each file, in the order of the files. */
  static List<String> of(List<Path> files) {
    List<String> names = new ArrayList<>();
    for (Path file : files) {
      names.add(withoutSuffix(file));
    }
    for (int i = 0; i < names.size(); i++) {
      String name = names.get(i);
      List<Integer> same = new ArrayList<>();
      for (int k = 0; k < names.size(); k++) {
        if (names.get(k).equals(name)) {
          same.add(k);
        }
      }
      if (same.size() > 1) {
        rename(files, names, same, name);
      }
    }
    return List.copyOf(names);
  }

  /**
   * Renames the routers at the indexes {@code same}, whose names collide, after the nearest
   * ancestor folders that all differ. If there are no such folders, it numbers the routers.
   */
  private static void rename(
      List<Path> files, List<String> names, List<Integer> same, String name) {
    List<Path> paths = same.stream().map(i -> files.get(i).toAbsolutePath().normalize()).toList();
    int maxDepth = paths.stream().mapToInt(Path::getNameCount).min().orElse(0);
    for (int up = 2; up <= maxDepth; up++) {
      List<String> folders = new ArrayList<>();
      for (Path path : paths) {
        folders.add(path.getName(path.getNameCount() - up).toString());
      }
      Set<String> taken = new HashSet<>(names);
      if (new HashSet<>(folders).size() == folders.size()
          && folders.stream().noneMatch(taken::contains)) {
        for (int i = 0; i < same.size(); i++) {
          names.set(same.get(i), folders.get(i));
        }
        return;
      }
    }
    for (int i = 0; i < same.size(); i++) {
      names.set(same.get(i), name + "-" + (i + 1));
    }
  }

  /** Returns the file's name without its extension. */
  private static String withoutSuffix(Path file) {
    String name = String.valueOf(file.getFileName());
    int dot = name.lastIndexOf('.');
    return dot > 0 ? name.substring(0, dot) : name;
  }
}
