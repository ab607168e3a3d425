package dev.sluice.config;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Where iproute2 keeps the names of routing tables, protocols and the like.
 *
 * @param etc the administrator's files, whose names win
 * @param usr the package's files
 */
public record RouteDirectories(Path etc, List<Path> usr) {
  /** Those of the distributions; iproute2 6.5 and 6.6 use /usr/lib. */
  public static final RouteDirectories USUAL =
      new RouteDirectories(
          Path.of("/etc/iproute2"),
          List.of(Path.of("/usr/share/iproute2"), Path.of("/usr/lib/iproute2")));

  public RouteDirectories {
    usr = List.copyOf(usr);
  }

  /** The places of a file such as {@code rt_tables}, in the order of their precedence. */
  List<Path> places(String file) {
    return Stream.concat(Stream.of(etc), usr.stream()).map(one -> one.resolve(file)).toList();
  }
}
