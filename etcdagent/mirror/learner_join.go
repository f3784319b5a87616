package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// join takes the next step that makes the learner a member of the source. It never changes a voter.
func (l *Learner) join(ctx context.Context, from *replica.Member) error {
	members := pb.NewClusterClient(from.Conn)
	list, err := replica.Call(ctx, from, members.MemberList, &pb.MemberListRequest{Linearizable: true})
	if err != nil {
		return err
	}
	hasData := l.hasData() // Check after listing: etcd creates its WAL before it publishes its name.
	i := slices.IndexFunc(list.Members, func(m *pb.Member) bool { return slices.Contains(m.PeerURLs, l.options.PeerURL) })
	switch {
	case i < 0 && hasData:
		return agentapi.Refuse(agentapi.ReasonLearnerRejected, "the source has removed the learner, or was restored; the "+
			"learner's data is kept. Promote it, or delete the mirror and create it again")
	case i < 0:
		return l.add(ctx, from)
	}
	own := list.Members[i]
	switch {
	case !own.IsLearner || own.Name != "" && own.Name != l.options.Name:
		return agentapi.Refuse(agentapi.ReasonLearnerRejected, "member %x of the source has the peer URL %s, and is not "+
			"this mirror's learner; use another peer URL", own.ID, l.options.PeerURL)
	case own.Name != "" && !hasData: // The leader remembers what a member has stored, so it cannot start empty again.
		l.log.Warn("the learner has lost its data; replacing it", "member", fmt.Sprintf("%x", own.ID))
		_, err := replica.Call(ctx, from, members.MemberRemove, &pb.MemberRemoveRequest{ID: own.ID})
		return err
	}
	l.reportMember(own, list.Members, hasData)
	return nil
}

func (l *Learner) reportMember(own *pb.Member, all []*pb.Member, hasData bool) {
	var peers []string
	for _, m := range all {
		name := fmt.Sprintf("%x", m.ID) // etcd matches other members by URL, and their names may be empty.
		if m.ID == own.ID {
			name = l.options.Name
		}
		for _, url := range m.PeerURLs {
			peers = append(peers, name+"="+url)
		}
	}
	slices.Sort(peers)
	if hasData { // etcd needs --initial-cluster only for its first start.
		peers = nil
	}
	l.update(func(s *agentapi.MirrorStatus) {
		s.Started, s.MemberID, s.InitialCluster = true, fmt.Sprintf("%x", own.ID), strings.Join(peers, ",")
	})
}

func (l *Learner) add(ctx context.Context, from *replica.Member) error {
	target, err := l.target.Connect(ctx)
	if err != nil {
		return err
	}
	defer target.Close()
	if _, err := preflight(ctx, from, target, l.target.CredentialsDir, []string{""}); err != nil {
		return err
	}
	if err := l.checkAdmin(ctx, from); err != nil {
		return err
	}
	added, err := replica.Call(ctx, from, pb.NewClusterClient(from.Conn).MemberAdd,
		&pb.MemberAddRequest{PeerURLs: []string{l.options.PeerURL}, IsLearner: true})
	if errors.Is(err, rpctypes.ErrTooManyLearners) {
		return agentapi.Refuse(agentapi.ReasonLearnerRejected,
			"the source accepts no further learner; wait for the member that is joining, or raise its --max-learners")
	} else if err != nil {
		return err
	}
	l.log.Info("added the learner to the source", "member", fmt.Sprintf("%x", added.Member.ID))
	l.reportMember(added.Member, added.Members, false)
	return nil
}

// checkAdmin returns an error if the source has authentication enabled but no root user for the operator, which would
// then be locked out of the promoted target.
func (l *Learner) checkAdmin(ctx context.Context, from *replica.Member) error {
	auth, name := pb.NewAuthClient(from.Conn), l.options.AdminUser
	if name == "" {
		return nil
	}
	status, err := replica.Call(ctx, from, auth.AuthStatus, &pb.AuthStatusRequest{})
	if err != nil || !status.Enabled {
		return err
	}
	user, err := replica.Call(ctx, from, auth.UserGet, &pb.AuthUserGetRequest{Name: name})
	if err != nil && !errors.Is(err, rpctypes.ErrUserNotFound) || slices.Contains(user.GetRoles(), "root") {
		return err
	}
	return agentapi.Refuse(agentapi.ReasonAuthMismatch, "the source has authentication, so the promoted target could not "+
		"be managed; run in the source: etcdctl user add %[1]s --no-password && etcdctl user grant-role %[1]s root", name)
}
