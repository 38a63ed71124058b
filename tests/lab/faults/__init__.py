"""The list of faults. To add one, derive a dataclass from Fault and add it to FAULTS."""

from lab.faults import clusters, destinations, members, services
from lab.faults.base import Fault

# Seeds choose from these faults. trends.py has further faults for the table of incidents.
FAULTS: tuple[type[Fault], ...] = (
    *(members.MemberDiskHangs, members.MemberDiskSlow, members.MemberDiskFull),
    *(members.MemberPaused, members.MemberKilled, members.MemberCrashLoop, members.MemberLost),
    *(members.MemberDataDamaged, members.MemberValueChanged, members.MemberSetBack),
    *(members.LinkCut, members.AllLinksCut),
    *(clusters.QuotaExceeded, clusters.PowerCut),
    *(clusters.ClusterSetBack, clusters.ClusterComesBackEmpty),
    *(services.WardenPaused, services.WardenKilled, services.WardenLost, services.WardenSetBack),
    *(services.WardenDisk, services.WardenCutOff, services.ClockSteps, services.BackupFileDamaged),
    *(destinations.CopyDamaged, destinations.CopiesExpire, destinations.DestinationFull),
    *(destinations.DestinationRefuses, destinations.ShareHangs, destinations.SecondCluster),
)
