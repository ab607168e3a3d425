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
 * The {@code cluster} block: the directors that share one configuration file. The parser has
 * already applied the defaults that follow from this block to the other records.
 *
 * @param key the key file for connection sync
 * @param directors the directors in the order of their default priority within a site, highest
 *     first
 * @param self the director for which the file was parsed, or null if there is none
 */
public record Cluster(Path key, List<Director> directors, @Nullable Director self) {
  public static final Path DEFAULT_KEY = Path.of("/etc/sluice/sync.key");

  public Cluster {
    directors = List.copyOf(directors);
  }

  /**
   * One director of the cluster, with a permanent address of its host.
   *
   * @param site the director's site, or null if the cluster has no sites
   */
  public record Director(String name, InetAddress address, @Nullable String site) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

    /**
     * Returns whether a director may have this name. The name {@code sluice} is reserved, because
     * lines with the prefix {@code @sluice} apply to all directors.
     */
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

  /**
   * Returns the names of the sites in order of first appearance, or an empty list if the cluster
   * has none.
   */
  public List<String> sites() {
    return directors.stream().flatMap(d -> Stream.ofNullable(d.site())).distinct().toList();
  }

  /**
   * Finds a peer's entry by its address, or else by its name. The name is needed because {@code
   * peer} lines can put connection sync on a network other than the one in this block.
   */
  public Optional<Director> entryOf(InetAddress address, @Nullable String name) {
    return directors.stream()
        .filter(director -> director.address().equals(address))
        .findFirst()
        .or(() -> directors.stream().filter(director -> director.name().equals(name)).findFirst());
  }

  /**
   * Returns whether a peer belongs to another site. Each site holds its own VRRP elections, so that
   * peer's instances are separate from the local ones even if their settings are equal.
   */
  public boolean isInOtherSite(InetAddress address, @Nullable String name) {
    String localSite = self == null ? null : self.site();
    return localSite != null
        && entryOf(address, name).filter(e -> !localSite.equals(e.site())).isPresent();
  }

  /**
   * Returns the directors that take part in the same VRRP elections as {@link #self}, including
   * itself.
   */
  public List<Director> directorsOfLocalSite() {
    return directors.stream()
        .filter(d -> self == null || Objects.equals(d.site(), self.site()))
        .toList();
  }
}
