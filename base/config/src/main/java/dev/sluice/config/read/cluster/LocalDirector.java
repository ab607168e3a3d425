package dev.sluice.config.read.cluster;

import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The director of the cluster for which the file is loaded, with the values from which its defaults
 * are derived.
 *
 * @param interfaceName the interface that has its address, or null if unknown, as when the file is
 *     loaded on another host
 * @param priority its default VRRP priority
 * @param peers the other directors of its site, with which it elects a master
 * @param others all other directors
 * @param at the location of the {@code cluster} block, to which messages about defaults point
 */
public record LocalDirector(
    InetAddress address,
    @Nullable String interfaceName,
    int priority,
    List<InetAddress> peers,
    List<InetAddress> others,
    TextSpan at) {}
