package dev.sluice.config.model.global;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The directors that share one file. The defaults that follow from it are already part of the other
 * records.
 *
 * @param key the file with the key of connection sync
 * @param directors in the order of their default priority within a site, highest first
 * @param self the director that the file was read for; null: none
 */
public record Cluster(Path key, List<Director> directors, @Nullable Director self) {
  public static final Path DEFAULT_KEY = Path.of("/etc/sluice/sync.key");

  public Cluster {
    directors = List.copyOf(directors);
  }

  /**
   * A machine, and a permanent address of its own.
   *
   * @param site null: the cluster has no sites
   */
  public record Director(String name, InetAddress address, @Nullable String site) {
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

  /** In the order of their first directors; empty: the cluster has none. */
  public List<String> sites() {
    return directors.stream().flatMap(d -> Stream.ofNullable(d.site())).distinct().toList();
  }

  /**
   * The entry of a peer. With {@code peer} lines, connection sync may use another network than the
   * block, so its name counts, too.
   */
  public Optional<Director> entryOf(InetAddress address, @Nullable String name) {
    return directors.stream()
        .filter(director -> director.address().equals(address))
        .findFirst()
        .or(() -> directors.stream().filter(director -> director.name().equals(name)).findFirst());
  }

  /**
   * Whether a peer is of another site, whose VRRP instances are not ours even if they are equal.
   */
  public boolean electsElsewhere(InetAddress address, @Nullable String name) {
    String own = self == null ? null : self.site();
    return own != null && entryOf(address, name).filter(e -> !own.equals(e.site())).isPresent();
  }

  /** The directors that elect together with {@link #self}, which is one of them. */
  public List<Director> election() {
    return directors.stream()
        .filter(d -> self == null || Objects.equals(d.site(), self.site()))
        .toList();
  }
}
