/** What VRRP and BFD are told. */
@NullMarked
package dev.sluice.director.election;

import org.jspecify.annotations.NullMarked;
