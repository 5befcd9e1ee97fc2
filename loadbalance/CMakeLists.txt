# Pure decisions: no I/O, no clock.
testmesh_room(loadbalance
    SOURCES admission.c agent.c agent_claim.c agent_ends.c agent_items.c agent_send.c agent_spare.c
            agent_yield.c calls.c longest_first.c placement.c
            queue.c queue_claim.c queue_ends.c queue_feed.c queue_idle.c queue_loss.c queue_offer.c queue_part.c
            queue_peer.c queue_rest.c queue_task.c queue_wait.c session.c
    USES wire_core)
# For the simulator; the daemon does not link it.
testmesh_room(loadbalance_invariants SOURCES invariants.c USES loadbalance)
