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
public record Iproute2Directories(Path etc, List<Path> usr) {
  /**
   * The directories that distributions use. iproute2 6.5 and 6.6 use /usr/lib instead of
   * /usr/share.
   */
  public static final Iproute2Directories DEFAULT =
      new Iproute2Directories(
          Path.of("/etc/iproute2"),
          List.of(Path.of("/usr/share/iproute2"), Path.of("/usr/lib/iproute2")));

  public Iproute2Directories {
    usr = List.copyOf(usr);
  }

  /** The places of a file such as {@code rt_tables}, in the order of their precedence. */
  List<Path> candidatePaths(String file) {
    return Stream.concat(Stream.of(etc), usr.stream()).map(one -> one.resolve(file)).toList();
  }
}
