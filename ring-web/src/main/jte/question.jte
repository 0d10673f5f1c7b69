@import io.ringdaemon.web.page.FeatureRoutes
@import io.ringdaemon.web.health.Wording
@param FeatureRoutes.Question question
!{var action = question.action();}
@template.layout(frame = question.frame(), content = @`
<h1 tabindex="-1" autofocus><bdi>${question.frame().heading()}</bdi></h1>
<section class="verdict warning" aria-label="What is lost">
<p class="what"><span class="sign" aria-hidden="true">▲</span> <bdi>${Wording.sentence(action.losses().get(0))}</bdi></p>
@for(var loss : action.losses().subList(1, action.losses().size()))<p><bdi>${Wording.sentence(loss)}</bdi></p>@endfor
</section>
@template.confirm(frame = question.frame(), action = question.back(), purpose = "do that", content = @`
@template.fields(action = action)
<button class="danger">${action.verb()} <bdi>${Wording.shown(action.object())}</bdi></button>
`)
`)
