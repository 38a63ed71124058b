#include "exporter/collector/render.h"

#include "exporter/collector/problems.h"

namespace warden::collector {

void Render(metrics::Page& page, const Subject& subject) {
  RenderReachability(page, subject);
  RenderMembers(page, subject);
  RenderCluster(page, subject);
  RenderFindings(page, subject);
  RenderIncidents(page, subject);
  RenderProblems(page, subject);
  RenderCertificates(page, subject);
}

}  // namespace warden::collector
