/** Rules of nftables by netlink. */
@NullMarked
package dev.sluice.linux.nftables;

import org.jspecify.annotations.NullMarked;
