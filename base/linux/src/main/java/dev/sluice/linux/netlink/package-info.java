/** Routes, links, addresses, neighbours and rules by rtnetlink, and following their changes. */
@NullMarked
package dev.sluice.linux.netlink;

import org.jspecify.annotations.NullMarked;
