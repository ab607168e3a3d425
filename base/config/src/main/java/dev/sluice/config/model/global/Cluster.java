package dev.sluice.config.model.global;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The directors that share one file. The defaults that follow from it are already part of the other
 * records.
 *
 * @param key the file with the key of connection sync
 * @param directors in the order of their default priority, highest first
 * @param self the director that the file was read for; null: none
 */
public record Cluster(Path key, List<Director> directors, @Nullable Director self) {
  public static final Path DEFAULT_KEY = Path.of("/etc/sluice/sync.key");

  public Cluster {
    directors = List.copyOf(directors);
  }

  /** A machine, and a permanent address of its own. */
  public record Director(String name, InetAddress address) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

    /** Whether a director may have this name. Lines for {@code @sluice} apply to all directors. */
    public static boolean isValidName(String name) {
      return NAME.matcher(name).matches() && !name.equals("sluice");
    }

    @Override
    public String toString() {
      return name + " (" + Addresses.text(address) + ")";
    }
  }

  public List<String> names() {
    return directors.stream().map(Director::name).toList();
  }
}
